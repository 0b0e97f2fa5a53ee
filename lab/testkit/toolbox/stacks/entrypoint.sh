# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
# Usage: sh entrypoint.sh sequencer|fullnode|execution ARGUMENTS
# As in ev-toolbox, both containers of a full node ask the sequencer's containers for their only peer at every start,
# exit without an answer, and have no setting for peers.
set -eu
role=$1
shift
home=/root/.evm
exported=/volumes/sequencer_export/genesis.json

post() { curl --silent --max-time 20 --header Content-Type:application/json --data "$2" "$1"; }
call() { post "$1" "{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"$2\",\"params\":[$3]}"; }

if [ "$role" = execution ]; then
    enode=$(call http://ev-reth-sequencer:8545 admin_nodeInfo "" | jq --exit-status --raw-output .result.enode)
    [ -n "$enode" ]
    exec ev-reth "$@" --trusted-peers "$(echo "$enode" | sed s/@127.0.0.1/@ev-reth-sequencer/)"
fi

sleep 5
if [ "$role" = sequencer ]; then
    signer=--evnode.signer.passphrase_file=/root/passphrase
    if [ ! -f $home/config/node_key.json ]; then
        evm init --home=$home --evnode.node.aggregator=true $signer
        jq '.da_start_height = 1' $home/config/genesis.json >$exported
        cp $exported $home/config/
    fi
    set -- "$@" --evnode.node.aggregator=true $signer --evnode.node.block_time 500ms --evnode.da.block_time 2s
else
    [ -f $home/config/node_key.json ] || evm init --home=$home
    cp $exported $home/config/
    peer=$(post http://single-sequencer:7331/evnode.v1.P2PService/GetNetInfo {} |
        jq --exit-status --raw-output 'first(.netInfo.listenAddresses[] | select(contains("127.0.0.1") | not))')
    [ -n "$peer" ]
    set -- "$@" --evnode.p2p.peers "$peer" --evnode.da.auth_token "$DA_AUTH_TOKEN"
fi
genesis=$(call "$EVM_ETH_URL" eth_getBlockByNumber '"0x0",false' | jq --exit-status --raw-output .result.hash)
[ -n "$genesis" ]
exec evm "$@" --home=$home --evm.genesis-hash "$genesis" --evm.jwt-secret-file "$EVM_JWT_SECRET_FILE" \
    --evm.eth-url "$EVM_ETH_URL" --evm.engine-url "$EVM_ENGINE_URL" --evnode.da.address "$DA_ADDRESS" \
    --evnode.da.namespace "$DA_HEADER_NAMESPACE" --evnode.da.data_namespace "$DA_DATA_NAMESPACE"
