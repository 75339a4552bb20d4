// memberlist's side of `scripts/compare --only calls`. memberlist has no calls, so a call is one SendReliable in each
// direction, and each of these opens a TCP connection. The cipher is AES-256-GCM, and compression is off.
//
//	memberlist-calls server|client BIND ADVERTISE SERVER_ADDRESS
//
// The client's input and output are those of ../load.h.
package main

import (
	"encoding/binary"
	"fmt"
	"io"
	"log"
	"net/netip"
	"os"
	"sort"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"
)

const answerBytes = 100

// endpoint is a memberlist.Delegate. Each message begins with the number of its call.
type endpoint struct {
	list     *memberlist.Memberlist
	isServer bool
	lastCall atomic.Uint64
	waiting  sync.Map // a channel for each open call
}

func (*endpoint) NodeMeta(int) []byte             { return nil }
func (*endpoint) GetBroadcasts(int, int) [][]byte { return nil }
func (*endpoint) LocalState(bool) []byte          { return nil }
func (*endpoint) MergeRemoteState([]byte, bool)   {}

func (e *endpoint) NotifyMsg(message []byte) {
	if e.isServer {
		e.send("client", message[:answerBytes])
	} else if answered, ok := e.waiting.LoadAndDelete(binary.BigEndian.Uint64(message)); ok {
		close(answered.(chan struct{}))
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func (e *endpoint) send(name string, message []byte) {
	for _, member := range e.list.Members() {
		if member.Name == name {
			check(e.list.SendReliable(member, message))
			return
		}
	}
	log.Fatalf("%s is not a member", name)
}

func (e *endpoint) call(request []byte) {
	number, answered := e.lastCall.Add(1), make(chan struct{})
	binary.BigEndian.PutUint64(request, number)
	e.waiting.Store(number, answered)
	e.send("server", request)
	<-answered
}

// run keeps calls open until one ends after `until`. It returns the round trips of those that ended from `from` on, and
// the time in which they ended.
func (e *endpoint) run(bytes, open int, from, until time.Time) (roundTrips []time.Duration, took time.Duration) {
	var mutex sync.Mutex
	record := func(started time.Time) (goesOn bool) {
		mutex.Lock()
		defer mutex.Unlock()
		if now := time.Now(); now.After(from) && took < until.Sub(from) {
			roundTrips, took = append(roundTrips, now.Sub(started)), now.Sub(from)
		}
		return took < until.Sub(from)
	}
	var callers sync.WaitGroup
	callers.Add(open)
	for i := 0; i < open; i++ {
		go func() {
			defer callers.Done()
			for request, goesOn := make([]byte, bytes), true; goesOn; {
				started := time.Now()
				e.call(request)
				goesOn = record(started)
			}
		}()
	}
	callers.Wait()
	return roundTrips, took
}

func (e *endpoint) measure(bytes, open, transferBytes int, warmUp, duration time.Duration) {
	from := time.Now().Add(warmUp)
	transferred := make(chan struct{})
	go func() {
		defer close(transferred)
		if transferBytes > 0 {
			e.run(transferBytes, 1, from, from.Add(duration))
		}
	}()
	roundTrips, took := e.run(bytes, open, from, from.Add(duration))
	<-transferred
	sort.Slice(roundTrips, func(i, j int) bool { return roundTrips[i] < roundTrips[j] })
	count := len(roundTrips)
	fmt.Println(float64(count)/took.Seconds(), roundTrips[count/2].Microseconds(), roundTrips[count*99/100].Microseconds())
}

func main() {
	if len(os.Args) != 5 {
		log.Fatal("usage: memberlist-calls server|client BIND ADVERTISE SERVER_ADDRESS")
	}
	bind, advertise := netip.MustParseAddrPort(os.Args[2]), netip.MustParseAddrPort(os.Args[3])
	e := &endpoint{isServer: os.Args[1] == "server"}
	config := memberlist.DefaultLANConfig()
	config.Name, config.Delegate, config.LogOutput = os.Args[1], e, io.Discard
	config.BindAddr, config.BindPort = bind.Addr().String(), int(bind.Port())
	config.AdvertiseAddr, config.AdvertisePort = advertise.Addr().String(), int(advertise.Port())
	config.SecretKey, config.EnableCompression = make([]byte, 32), false
	var err error
	e.list, err = memberlist.Create(config)
	check(err)
	if !e.isServer {
		_, err = e.list.Join(os.Args[4:])
		check(err)
	}
	fmt.Println("ready")
	for {
		var bytes, open, transferBytes, warmUpMs, measureMs int
		if _, err := fmt.Scan(&bytes, &open, &transferBytes, &warmUpMs, &measureMs); err != nil {
			return
		}
		e.measure(bytes, open, transferBytes, time.Duration(warmUpMs)*time.Millisecond, time.Duration(measureMs)*time.Millisecond)
	}
}
