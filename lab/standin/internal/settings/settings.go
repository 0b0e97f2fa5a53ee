// Copyright (c) 2026, the evnode.sequencer_ha authors
// GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
// SPDX-License-Identifier: GPL-3.0-or-later

// Package settings holds the node's configuration: every key with its default and its command-line flag, and the file
// evnode.yaml.
package settings

import (
	"errors"
	"fmt"
	"math/rand"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"go.yaml.in/yaml/v3"
)

const (
	fileName  = "evnode.yaml"
	prefix    = "evnode."
	oldPrefix = "rollkit."
	// FlagPassphraseFile is the only way to pass the signer's passphrase. It has no key in the file.
	FlagPassphraseFile = prefix + "signer.passphrase_file"
	// As in ev-node, this setting is read from the file but never written to it.
	flagDAStartHeight = prefix + "da.start_height"
)

// Config is the effective configuration of one process.
type Config struct {
	Home, PassphraseFile, DBPath, PruningMode string

	P2P  struct{ ListenAddress, Peers string }
	Node struct {
		Aggregator, Promotable, BasedSequencer, Light, LazyMode      bool
		BlockTime, LazyBlockInterval, ScrapeInterval, CatchupTimeout time.Duration
		MaxPending                                                   uint64
	}
	DA struct {
		Address, AuthToken, Namespace, DataNamespace string
		StartHeight                                  uint64
		BlockTime                                    time.Duration
	}
	RPC    struct{ Address string }
	Log    struct{ Level, Format string }
	Signer struct{ Type, Path string }
	Raft   struct {
		Enable                                                             bool
		NodeID, Addr, Dir, Peers                                           string
		SnapCount, SnapshotThreshold, TrailingLogs                         uint64
		SendTimeout, HeartbeatTimeout, LeaderLeaseTimeout, ElectionTimeout time.Duration
	}

	flags *pflag.FlagSet
}

// New returns a configuration that the flags of a command fill.
func New(cmd *cobra.Command) *Config {
	f := cmd.Flags()
	f.SetNormalizeFunc(func(_ *pflag.FlagSet, name string) pflag.NormalizedName {
		if key, isOld := strings.CutPrefix(name, oldPrefix); isOld {
			name = prefix + key
		}
		return pflag.NormalizedName(name)
	})
	userHome, _ := os.UserHomeDir()
	c := &Config{flags: f}
	f.StringVar(&c.Home, "home", filepath.Join(userHome, ".evnode-standin"), "directory of the node's files")
	f.StringVar(&c.PassphraseFile, FlagPassphraseFile, "", "file that holds the passphrase of signer.json")
	f.StringVar(&c.DBPath, "evnode.db_path", "data", "directory of the databases, absolute or inside the home")

	f.StringVar(&c.P2P.ListenAddress, "evnode.p2p.listen_address", "/ip4/0.0.0.0/tcp/7676", "multiaddress for peers")
	f.StringVar(&c.P2P.Peers, "evnode.p2p.peers", "", "peers to connect to, separated by commas")
	f.StringVar(&c.RPC.Address, "evnode.rpc.address", "127.0.0.1:7331", "host:port of the RPC server")
	f.StringVar(&c.PruningMode, "evnode.pruning.pruning_mode", "disabled", "only validated: nothing is pruned")
	f.StringVar(&c.Log.Level, "evnode.log.level", "info", "debug, info, warn or error")
	f.StringVar(&c.Log.Format, "evnode.log.format", "text", "text or json")

	n := &c.Node
	f.BoolVar(&n.Aggregator, "evnode.node.aggregator", false, "produce blocks")
	f.BoolVar(&n.Promotable, "evnode.node.promotable", false, "full node that may become the proposer")
	f.BoolVar(&n.BasedSequencer, "evnode.node.based_sequencer", false, "take transactions from the DA layer only")
	f.BoolVar(&n.Light, "evnode.node.light", false, "follow headers only")
	f.DurationVar(&n.BlockTime, "evnode.node.block_time", time.Second, "time between two blocks")
	f.Uint64Var(&n.MaxPending, "evnode.node.max_pending_headers_and_data", 0, "blocks that may wait for the DA layer")
	f.BoolVar(&n.LazyMode, "evnode.node.lazy_mode", false, "produce blocks where there are transactions only")
	f.DurationVar(&n.LazyBlockInterval, "evnode.node.lazy_block_interval", time.Minute, "limit without a block in lazy mode")
	f.DurationVar(&n.ScrapeInterval, "evnode.node.scrape_interval", time.Second, "time between two looks for transactions")
	f.DurationVar(&n.CatchupTimeout, "evnode.node.catchup_timeout", 0, "accepted, and not waited for")

	f.StringVar(&c.DA.Address, "evnode.da.address", "", "address of the DA layer")
	f.StringVar(&c.DA.AuthToken, "evnode.da.auth_token", "", "bearer token for the DA node")
	f.Uint64Var(&c.DA.StartHeight, flagDAStartHeight, 0, "first DA height to read, in place of the genesis value")
	f.StringVar(&c.DA.Namespace, "evnode.da.namespace", randomNamespace(), "namespace of headers")
	f.StringVar(&c.DA.DataNamespace, "evnode.da.data_namespace", "", "namespace of data, the same unless set")
	f.DurationVar(&c.DA.BlockTime, "evnode.da.block_time", 6*time.Second, "block time of the DA layer")

	f.StringVar(&c.Signer.Type, "evnode.signer.signer_type", "file", "only file can be used")
	f.StringVar(&c.Signer.Path, "evnode.signer.signer_path", "config", "directory of signer.json")

	r := &c.Raft
	f.BoolVar(&r.Enable, "evnode.raft.enable", false, "elect the block producer among several nodes")
	f.StringVar(&r.NodeID, "evnode.raft.node_id", "", "name of this node among the members")
	f.StringVar(&r.Addr, "evnode.raft.raft_addr", "", "host:port of this node for the other members")
	f.StringVar(&r.Dir, "evnode.raft.raft_dir", filepath.Join(userHome, ".evnode", "raft"), "directory of log and snapshots")
	f.StringVar(&r.Peers, "evnode.raft.peers", "", "the other members as id@host:port")
	f.Uint64Var(&r.SnapCount, "evnode.raft.snap_count", 3, "snapshots that are kept")
	f.Uint64Var(&r.SnapshotThreshold, "evnode.raft.snapshot_threshold", 500, "log entries after which a snapshot is made")
	f.Uint64Var(&r.TrailingLogs, "evnode.raft.trailing_logs", 200, "log entries that are kept behind a snapshot")
	f.DurationVar(&r.SendTimeout, "evnode.raft.send_timeout", 200*time.Millisecond, "limit of handing a message to Raft")
	f.DurationVar(&r.HeartbeatTimeout, "evnode.raft.heartbeat_timeout", 350*time.Millisecond, "silence before an election")
	f.DurationVar(&r.LeaderLeaseTimeout, "evnode.raft.leader_lease_timeout", 175*time.Millisecond, "silence before a leader resigns")
	f.DurationVar(&r.ElectionTimeout, "evnode.raft.election_timeout", time.Second, "limit of one election")

	// Units, planted faults and released versions of the collection use these flags.
	f.String("evnode.signer.kms.provider", "", "without effect")
	f.String("evnode.signer.kms.aws.key_id", "", "without effect")
	f.Bool("evnode.raft.bootstrap", false, "without effect")
	f.Bool("evnode.instrumentation.prometheus", false, "without effect")
	f.Bool("evnode.instrumentation.pprof", false, "without effect")

	cmd.MarkFlagsMutuallyExclusive("evnode.node.light", "evnode.node.aggregator")
	cmd.MarkFlagsMutuallyExclusive("evnode.node.catchup_timeout", "evnode.raft.enable")
	return c
}

// randomNamespace is the default namespace. It differs between processes that did not start in the same second.
func randomNamespace() string {
	const letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
	random := rand.New(rand.NewSource(time.Now().Unix()))
	name := make([]byte, 10)
	for i := range name {
		name[i] = letters[random.Intn(len(letters))]
	}
	return string(name)
}

// ConfigDir is <home>/config.
func (c *Config) ConfigDir() string { return filepath.Join(c.Home, "config") }

// Path is the configuration file.
func (c *Config) Path() string { return filepath.Join(c.ConfigDir(), fileName) }

// DataDir is the directory of all databases.
func (c *Config) DataDir() string {
	if filepath.IsAbs(c.DBPath) {
		return c.DBPath
	}
	return filepath.Join(c.Home, c.DBPath)
}

// eachKey calls visit with every key of the file and its flag.
func (c *Config) eachKey(visit func(key string, flag *pflag.Flag)) {
	c.flags.VisitAll(func(flag *pflag.Flag) {
		if key, isSetting := strings.CutPrefix(flag.Name, prefix); isSetting && flag.Name != FlagPassphraseFile {
			visit(key, flag)
		}
	})
}

// Load reads the settings that no flag has set from the file. A file that is absent, unreadable or not YAML counts as
// empty, which reproduces a hazard of ev-node. Values of a wrong type are errors.
func (c *Config) Load() error {
	home, err := filepath.Abs(c.Home)
	if err != nil {
		return fmt.Errorf("failed to resolve home directory: %w", err)
	}
	c.Home = home
	raw, _ := os.ReadFile(c.Path())
	var file map[string]any
	if yaml.Unmarshal(raw, &file) != nil {
		return nil
	}
	var problems []error
	c.eachKey(func(key string, flag *pflag.Flag) {
		if flag.Changed {
			return
		}
		if err := setFrom(file, key, flag); err != nil {
			problems = append(problems, fmt.Errorf("'%s': %w", key, err))
		}
	})
	if problems != nil {
		return fmt.Errorf("reading %s\nfailed decoding viper: %w", fileName, errors.Join(problems...))
	}
	return nil
}

func setFrom(file map[string]any, key string, flag *pflag.Flag) error {
	path := strings.Split(key, ".")
	for _, name := range path[:len(path)-1] {
		section, isMap := file[name].(map[string]any)
		if !isMap && file[name] != nil {
			return fmt.Errorf("expected %s to be a map, got %v", name, file[name])
		}
		file = section
	}
	value := file[path[len(path)-1]]
	if value == nil {
		return nil
	}
	text := fmt.Sprint(value)
	// Raft durations may be plain numbers, in nanoseconds.
	if _, isNumber := value.(int); isNumber && path[0] == "raft" && flag.Value.Type() == "duration" {
		text += "ns"
	}
	return flag.Value.Set(text)
}

// Save writes the file with every key, replacing what was there.
func (c *Config) Save() error {
	file := map[string]any{}
	c.eachKey(func(key string, flag *pflag.Flag) {
		if flag.Name == flagDAStartHeight {
			return
		}
		path := strings.Split(key, ".")
		section := file
		for _, name := range path[:len(path)-1] {
			if section[name] == nil {
				section[name] = map[string]any{}
			}
			section = section[name].(map[string]any)
		}
		var value any = flag.Value.String()
		if kind := flag.Value.Type(); kind == "bool" || kind == "uint64" {
			_ = yaml.Unmarshal([]byte(flag.Value.String()), &value)
		}
		section[path[len(path)-1]] = value
	})
	raw, err := yaml.Marshal(file)
	if err != nil {
		return err
	}
	return os.WriteFile(c.Path(), raw, 0o600)
}

// Validate checks what ev-node checks before a node starts, and creates the config directory as it does.
func (c *Config) Validate() error {
	if err := os.MkdirAll(c.ConfigDir(), 0o750); err != nil {
		return fmt.Errorf("could not create directory %q: %w", c.ConfigDir(), err)
	}
	n, r := &c.Node, &c.Raft
	var problems []error
	check := func(holds bool, problem string, values ...any) {
		if !holds {
			problems = append(problems, fmt.Errorf(problem, values...))
		}
	}
	check(!n.Promotable || !r.Enable, "promotable mode cannot be combined with Raft consensus")
	check(!n.BasedSequencer || n.Aggregator, "based sequencer mode requires aggregator mode to be enabled")
	check(n.CatchupTimeout == 0 || n.Aggregator, "catchup timeout requires aggregator mode to be enabled")
	check(n.CatchupTimeout == 0 || !r.Enable,
		"catchup timeout and Raft consensus are mutually exclusive; disable one of them")
	check(slices.Contains([]string{"", "disabled", "metadata", "all"}, c.PruningMode),
		"invalid pruning mode %q", c.PruningMode)
	check(c.DA.Namespace != "", "could not validate namespace (): namespace cannot be empty")
	check(!n.LazyMode || n.LazyBlockInterval > n.BlockTime,
		"LazyBlockInterval (%v) must be greater than BlockTime (%v) in lazy mode", n.LazyBlockInterval, n.BlockTime)
	if r.Enable {
		check(r.NodeID != "", "node ID is required")
		check(r.Addr != "", "raft address is required")
		check(r.Dir != "", "raft directory is required")
		check(r.SendTimeout > 0, "send timeout must be positive")
		check(r.HeartbeatTimeout > 0, "heartbeat timeout must be positive")
		check(r.LeaderLeaseTimeout > 0, "leader lease timeout must be positive")
		check(r.ElectionTimeout == 0 || r.ElectionTimeout >= r.HeartbeatTimeout,
			"election timeout (%v) must be >= heartbeat timeout (%v)", r.ElectionTimeout, r.HeartbeatTimeout)
	}
	return errors.Join(problems...)
}
