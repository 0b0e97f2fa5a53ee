// Copyright (c) 2026, the evnode.sequencer_ha authors
// GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
// SPDX-License-Identifier: GPL-3.0-or-later

// Package p2p connects the nodes of one chain over TCP. It serves blocks on request, broadcasts new blocks, and
// exchanges peer addresses. Peers are not authenticated.
//
// A node calls a peer with net/rpc over a connection that it has dialled itself, so two peers have two connections.
package p2p

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/rpc"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"evnode.dev/standin/internal/chainstore"
	"evnode.dev/standin/internal/ledger"
)

const (
	callTime   = 5 * time.Second // timeout of a dial and of a call
	startTime  = time.Second     // how long a start waits for the configured peers
	greetEvery = time.Second
)

// Host is a node's network endpoint. It runs until the process exits, and roles attach to it and detach from it.
type Host struct {
	chain  string
	listen Address
	log    zerolog.Logger

	mu       sync.Mutex
	peers    map[string]*peer
	store    *chainstore.Store        // nil while no role serves blocks
	receive  func(*ledger.Block) bool // nil while no role accepts new blocks; returns whether to forward a block
	best, da uint64
}

type peer struct {
	Address
	configured bool        // other peers are dropped when they become unreachable
	client     *rpc.Client // nil while there is no connection
	called     chan struct{}
}

// Start listens, and connects to the configured peers.
func Start(listen, peers, chain, id string, log zerolog.Logger) (*Host, error) {
	address, err := parseAddress(listen)
	if err != nil {
		return nil, err
	}
	listener, err := net.Listen(address.network(), address.endpoint())
	if err != nil {
		return nil, fmt.Errorf("failed to listen on any addresses: [%w]", err)
	}
	_, address.Port, _ = net.SplitHostPort(listener.Addr().String())
	address.Peer = id
	h := &Host{chain: chain, listen: address, log: log, peers: map[string]*peer{}}
	go h.accept(listener)
	var tried sync.WaitGroup
	for _, configured := range parsePeers(peers, log) {
		if p := h.meet(configured, true); p != nil {
			tried.Add(1)
			go func() {
				_ = h.greet(p)
				tried.Done()
				h.keep(p)
			}()
		}
	}
	all := make(chan struct{})
	go func() {
		tried.Wait()
		close(all)
	}()
	select {
	case <-all:
	case <-time.After(startTime):
	}
	return h, nil
}

func (h *Host) accept(listener net.Listener) {
	for {
		connection, err := listener.Accept()
		if err != nil {
			return
		}
		address, _, _ := net.SplitHostPort(connection.RemoteAddr().String())
		server := rpc.NewServer()
		_ = server.RegisterName("Peer", &Service{host: h, address: address})
		go server.ServeConn(connection)
	}
}

// meet records a peer, and returns it if it is new.
func (h *Host) meet(address Address, configured bool) *peer {
	h.mu.Lock()
	defer h.mu.Unlock()
	if address.Peer == h.listen.Peer || h.peers[address.Peer] != nil {
		return nil
	}
	p := &peer{Address: address, configured: configured, called: make(chan struct{}, 1)}
	h.peers[address.Peer] = p
	return p
}

// keep stays connected to a peer. It returns when a peer that is not configured becomes unreachable.
func (h *Host) keep(p *peer) {
	for {
		if err := h.greet(p); err != nil && !p.configured {
			h.mu.Lock()
			delete(h.peers, p.Peer)
			h.mu.Unlock()
			return
		}
		select {
		case <-p.called:
		case <-time.After(greetEvery):
		}
	}
}

// Greeting is the handshake between two peers. The caller's address has no host, because the callee sees it.
type Greeting struct {
	Chain      string
	From       Address
	Peers      []Address
	Height, DA uint64
}

// greet exchanges greetings with a peer, and reconnects if there is no working connection.
func (h *Host) greet(p *peer) error {
	h.mu.Lock()
	client := p.client
	h.mu.Unlock()
	if client != nil && h.exchange(p, client) == nil {
		return nil
	}
	connection, err := net.DialTimeout("tcp", p.endpoint(), callTime)
	if err != nil {
		return err
	}
	return h.exchange(p, rpc.NewClient(connection))
}

func (h *Host) exchange(p *peer, client *rpc.Client) error {
	var theirs Greeting
	err := call(client, "Peer.Greet", h.greeting(), &theirs)
	if err == nil && theirs.From.Peer != p.Peer {
		err = fmt.Errorf("peer id mismatch: expected %s, found %s", p.Peer, theirs.From.Peer)
	}
	if err != nil {
		h.log.Debug().Str("peer", p.Peer).Err(err).Msg("failed to connect to peer")
		_ = client.Close()
		client = nil
	}
	h.mu.Lock()
	p.client = client
	h.mu.Unlock()
	h.hear(theirs)
	return err
}

func (h *Host) greeting() Greeting {
	h.mu.Lock()
	defer h.mu.Unlock()
	greeting := Greeting{Chain: h.chain, From: Address{Port: h.listen.Port, Peer: h.listen.Peer}}
	for _, p := range h.peers {
		if p.client != nil {
			greeting.Peers = append(greeting.Peers, p.Address)
		}
	}
	if h.store != nil {
		greeting.Height = h.store.Height()
		greeting.DA, _ = h.store.Counter(chainstore.DAIncluded)
	}
	return greeting
}

// hear records a peer's heights, and connects to the peers that it knows.
func (h *Host) hear(theirs Greeting) {
	h.mu.Lock()
	h.best, h.da = max(h.best, theirs.Height), max(h.da, theirs.DA)
	h.mu.Unlock()
	for _, address := range theirs.Peers {
		if p := h.meet(address, false); p != nil {
			go h.keep(p)
		}
	}
}

// callBack triggers an immediate check of the connection to a peer that has just dialled in.
func (h *Host) callBack(id string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if p := h.peers[id]; p != nil {
		select {
		case p.called <- struct{}{}:
		default:
		}
	}
}

func call(client *rpc.Client, method string, request, answer any) error {
	select {
	case done := <-client.Go(method, request, answer, make(chan *rpc.Call, 1)).Done:
		return done.Error
	case <-time.After(callTime):
		return fmt.Errorf("no answer to %s within %v", method, callTime)
	}
}

// Service has the methods that a peer may call.
type Service struct {
	host    *Host
	address string
	greeted bool
}

// Greet takes a peer's greeting and returns this node's.
func (s *Service) Greet(theirs Greeting, ours *Greeting) error {
	if theirs.From.Peer == s.host.listen.Peer {
		return errors.New("dial to self attempted")
	}
	if theirs.Chain != s.host.chain {
		return fmt.Errorf("peer %s belongs to chain %q", theirs.From.Peer, theirs.Chain)
	}
	theirs.From.Host = s.address
	theirs.Peers = append(theirs.Peers, theirs.From)
	s.host.hear(theirs)
	if !s.greeted {
		s.greeted = true
		s.host.callBack(theirs.From.Peer)
	}
	*ours = s.host.greeting()
	return nil
}

// Block returns a stored block. It fails until a role has started.
func (s *Service) Block(height uint64, block *ledger.Block) error {
	s.host.mu.Lock()
	store := s.host.store
	s.host.mu.Unlock()
	if store == nil {
		return errors.New("failed to negotiate protocol: protocols not supported")
	}
	stored, err := store.Block(height)
	if err == nil {
		*block = *stored
	}
	return err
}

// Push accepts a block, and forwards it if it is new to this node.
func (s *Service) Push(block *ledger.Block, _ *bool) error {
	s.host.mu.Lock()
	receive := s.host.receive
	s.host.mu.Unlock()
	if receive != nil && receive(block) {
		s.host.hear(Greeting{Height: block.Height})
		s.host.Publish(block)
	}
	return nil
}

// ID is the host's peer id.
func (h *Host) ID() string { return h.listen.Peer }

// Addresses are the multiaddresses at which the host can be reached.
func (h *Host) Addresses() []string {
	var all []string
	for _, address := range h.listen.reachable() {
		all = append(all, address.String())
	}
	return all
}

// Attach sets the store that is served to peers, and the receiver of new blocks. Either may be nil.
func (h *Host) Attach(store *chainstore.Store, receive func(*ledger.Block) bool) {
	h.mu.Lock()
	h.store, h.receive = store, receive
	h.mu.Unlock()
}

// Best returns the highest block that a peer is known to have, and the highest one included in the DA layer.
func (h *Host) Best() (height, da uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.best, h.da
}

func (h *Host) connected() []*rpc.Client {
	h.mu.Lock()
	defer h.mu.Unlock()
	var clients []*rpc.Client
	for _, p := range h.peers {
		if p.client != nil {
			clients = append(clients, p.client)
		}
	}
	return clients
}

// Connected is the number of peers that are connected now.
func (h *Host) Connected() int { return len(h.connected()) }

// Publish sends a new block to all connected peers.
func (h *Host) Publish(block *ledger.Block) {
	for _, client := range h.connected() {
		client.Go("Peer.Push", block, new(bool), make(chan *rpc.Call, 1))
	}
}

// Fetch asks all connected peers for a block, and returns the first response.
func (h *Host) Fetch(ctx context.Context, height uint64) (*ledger.Block, error) {
	type answer struct {
		block *ledger.Block
		err   error
	}
	clients := h.connected()
	answers := make(chan answer, len(clients))
	for _, client := range clients {
		go func() {
			block := &ledger.Block{}
			answers <- answer{block, call(client, "Peer.Block", height, block)}
		}()
	}
	err := errors.New("no peers")
	for range clients {
		select {
		case a := <-answers:
			if a.err == nil {
				return a.block, nil
			}
			err = a.err
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	return nil, err
}
