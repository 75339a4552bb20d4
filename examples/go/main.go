// Balancer is a TCP load balancer that finds its backends by gossip.
//
//	balancer -dir DIRECTORY -bind HOST:PORT -join HOST:PORT -listen HOST:PORT
//
// A member offers a backend with `quorumor tags --set web=PORT`. The tag holds only a port, and the host is the
// member's own. SIGTERM makes the program leave the cluster.
package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"os/signal"
	"sort"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"quorumor"
)

// backends returns the addresses of the usable members that have the tag.
func backends(members []quorumor.Member) []string {
	var out []string
	for _, member := range members {
		port, err := strconv.ParseUint(member.Tags["web"], 10, 16)
		if err != nil || member.Failed || len(member.Endpoints) == 0 {
			continue
		}
		// An unconfirmed member has not answered yet, and its first answer causes no notice.
		if member.State != "alive" && member.State != "suspect" && member.State != "unconfirmed" {
			continue
		}
		if host, _, err := net.SplitHostPort(member.Endpoints[0]); err == nil {
			out = append(out, net.JoinHostPort(host, strconv.FormatUint(port, 10)))
		}
	}
	sort.Strings(out)
	return out
}

func forward(client net.Conn, address string) {
	defer client.Close()
	server, err := net.DialTimeout("tcp", address, 2*time.Second)
	if err != nil {
		log.Print(err)
		return
	}
	defer server.Close()
	go func() {
		io.Copy(server, client)
		server.(*net.TCPConn).CloseWrite()
	}()
	io.Copy(client, server)
}

func serve(listener net.Listener, current *atomic.Pointer[[]string]) {
	for turn := 0; ; turn++ {
		client, err := listener.Accept()
		if err != nil {
			log.Print(err)
			time.Sleep(time.Second)
		} else if list := *current.Load(); len(list) > 0 {
			go forward(client, list[turn%len(list)])
		} else {
			client.Close()
		}
	}
}

// follow updates the backends until the node has ended.
func follow(node *quorumor.Node, current *atomic.Pointer[[]string]) {
	for item := range node.Items() {
		switch item := item.(type) {
		case *quorumor.LogEntry:
			log.Print(item.Message)
		case *quorumor.Notice, *quorumor.Overflow:
			members, err := node.Members()
			if err != nil {
				return
			}
			list := backends(members)
			if now := strings.Join(list, " "); now != strings.Join(*current.Swap(&list), " ") {
				fmt.Println("backends", len(list), now)
			}
		}
	}
}

func run() error {
	directory := flag.String("dir", "", "an admitted node's directory")
	bind := flag.String("bind", "127.0.0.1:7947", "the address for gossip")
	join := flag.String("join", "", "the address of a member")
	preset := flag.String("preset", "lan", "lan, wan or local")
	listen := flag.String("listen", "127.0.0.1:8080", "the address for clients")
	flag.Parse()
	stop, cancel := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer cancel()

	listener, err := net.Listen("tcp", *listen)
	if err != nil {
		return err
	}
	node, err := quorumor.Start(quorumor.Options{
		Directory: *directory, Bind: []string{*bind}, Join: strings.Fields(*join), Preset: *preset, LogLevel: "warning",
	})
	if err != nil {
		return err
	}
	defer node.Close()
	fmt.Println("listening", listener.Addr())

	var current atomic.Pointer[[]string]
	current.Store(new([]string))
	go serve(listener, &current)
	go follow(node, &current)
	<-stop.Done()
	return node.Leave(0)
}

func main() {
	if err := run(); err != nil {
		log.Fatal(err)
	}
}
