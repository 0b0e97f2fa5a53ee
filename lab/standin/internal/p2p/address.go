// Copyright (c) 2026, the evnode.sequencer_ha authors
// GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
// SPDX-License-Identifier: GPL-3.0-or-later

package p2p

import (
	"fmt"
	"net"
	"regexp"
	"strings"

	"github.com/rs/zerolog"
)

// All peer IDs of Ed25519 keys have the same prefix.
var multiaddress = regexp.MustCompile(
	`^/(?:ip4|ip6|dns)/([^/\s]+)/tcp/([0-9]+)(?:/p2p/(12D3KooW[1-9A-HJ-NP-Za-km-z]{44}))?$`)

// Address is where a peer listens.
type Address struct {
	Host, Port string
	Peer       string // empty if any peer is accepted
}

func (a Address) endpoint() string { return net.JoinHostPort(a.Host, a.Port) }

// network keeps a wildcard listener to its own IP version, as libp2p does. With "tcp", Go would serve both.
func (a Address) network() string {
	if strings.Contains(a.Host, ":") {
		return "tcp6"
	}
	return "tcp4"
}

func (a Address) String() string {
	kind := "ip4"
	if strings.Contains(a.Host, ":") {
		kind = "ip6"
	}
	return fmt.Sprintf("/%s/%s/tcp/%s/p2p/%s", kind, a.Host, a.Port, a.Peer)
}

func parseAddress(text string) (Address, error) {
	parts := multiaddress.FindStringSubmatch(text)
	if parts == nil {
		return Address{}, fmt.Errorf("failed to parse multiaddr %q", text)
	}
	return Address{Host: parts[1], Port: parts[2], Peer: parts[3]}, nil
}

// parsePeers splits a list at its commas. An entry that is not a multiaddress with a peer ID, or has whitespace around
// it, is logged and skipped.
func parsePeers(list string, log zerolog.Logger) []Address {
	var peers []Address
	for entry := range strings.SplitSeq(list, ",") {
		if entry == "" {
			continue
		}
		address, err := parseAddress(entry)
		if err != nil || address.Peer == "" {
			log.Error().Str("address", entry).Err(err).Msg("failed to parse peer")
			continue
		}
		peers = append(peers, address)
	}
	return peers
}

// reachable returns the addresses of a listener. For an unspecified address, these are those of all interfaces.
func (a Address) reachable() []Address {
	unspecified := net.ParseIP(a.Host)
	interfaces, err := net.InterfaceAddrs()
	if err != nil || !unspecified.IsUnspecified() {
		return []Address{a}
	}
	var all []Address
	for _, entry := range interfaces {
		network, isNet := entry.(*net.IPNet)
		if isNet && (network.IP.To4() != nil) == (unspecified.To4() != nil) {
			all = append(all, Address{network.IP.String(), a.Port, a.Peer})
		}
	}
	return all
}
