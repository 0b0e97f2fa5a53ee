# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
# Subscribes to new heads at WS_URL, and connects again whenever the connection ends.
address=${WS_URL#ws://}
request='{"jsonrpc":"2.0","id":1,"method":"eth_subscribe","params":["newHeads"]}'

# Each frame has its type, 128 plus its length, and a mask of zeros.
subscribe() {
    printf 'GET / HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n'
    printf 'Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n'
    sleep 2
    printf '\201%b\0\0\0\0%s' "\\0$(printf %o $((128 + ${#request})))" "$request"
    while printf '\212\200\0\0\0\0'; do sleep 2; done
}

while true; do
    subscribe | socat -T 20 - "TCP:$address,connect-timeout=5" | tr '\201' '\n'
    echo
done
