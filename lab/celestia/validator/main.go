// Copyright (c) 2026, the evnode.sequencer_ha authors
// GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
// SPDX-License-Identifier: GPL-3.0-or-later

// The devnet's validator: celestia-app's state machine behind the Cosmos SDK's stock commands.
//
// celestia-appd needs a newer SDK than celestia-node pins. This binary uses celestia-node's versions, so the two share
// almost all compiled packages.
package main

import (
	"io"
	"os"

	"cosmossdk.io/log"
	"github.com/celestiaorg/celestia-app/v9/app"
	dbm "github.com/cosmos/cosmos-db"
	"github.com/cosmos/cosmos-sdk/client"
	"github.com/cosmos/cosmos-sdk/client/keys"
	"github.com/cosmos/cosmos-sdk/server"
	servercmd "github.com/cosmos/cosmos-sdk/server/cmd"
	serverconfig "github.com/cosmos/cosmos-sdk/server/config"
	servertypes "github.com/cosmos/cosmos-sdk/server/types"
	authtypes "github.com/cosmos/cosmos-sdk/x/auth/types"
	genutil "github.com/cosmos/cosmos-sdk/x/genutil/client/cli"
	"github.com/spf13/cobra"
	"github.com/spf13/viper"
)

func newApp(logger log.Logger, db dbm.DB, trace io.Writer, options servertypes.AppOptions) servertypes.Application {
	// The zeros select the default consensus timeouts.
	return app.New(logger, db, trace, 0, 0, options, server.DefaultBaseappOptions(options)...)
}

// loadConfig reads the home's configuration, or writes it with what a bridge node needs and without peer discovery.
func loadConfig(command *cobra.Command) error {
	consensus := app.DefaultConsensusConfig()
	consensus.TxIndex.Indexer = "kv"
	consensus.Storage.DiscardABCIResponses = false
	consensus.P2P.PexReactor = false
	return server.InterceptConfigsPreRunHandler(command, serverconfig.DefaultConfigTemplate, app.DefaultAppConfig(), consensus)
}

func main() {
	// An instance in memory provides the codecs and the modules' default genesis.
	template := app.New(log.NewNopLogger(), dbm.NewMemDB(), nil, 0, 0, viper.New())
	encoding := template.GetEncodingConfig()
	context := client.Context{
		Codec:             encoding.Codec,
		InterfaceRegistry: encoding.InterfaceRegistry,
		LegacyAmino:       encoding.Amino,
		TxConfig:          template.GetTxConfig(),
		AccountRetriever:  authtypes.AccountRetriever{},
		Input:             os.Stdin,
	}
	root := &cobra.Command{Use: "validator", SilenceUsage: true}
	root.PersistentPreRunE = func(command *cobra.Command, _ []string) error {
		command.SetOut(os.Stdout)
		if err := client.SetCmdClientContextHandler(context.WithViper(app.EnvPrefix), command); err != nil {
			return err
		}
		return loadConfig(command)
	}
	root.AddCommand(
		genutil.InitCmd(template.BasicManager, app.NodeHome),
		genutil.Commands(context.TxConfig, template.BasicManager, app.NodeHome),
		keys.Commands(),
		server.StartCmd(newApp, app.NodeHome),
	)
	if servercmd.Execute(root, app.EnvPrefix, app.NodeHome) != nil {
		os.Exit(1)
	}
}
