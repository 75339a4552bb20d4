package quorumor

// #include <quorumor/quorumor.h>
import "C"

import (
	"strconv"
	"strings"
	"time"
)

// Options says how a node starts. Addresses are HOST[:PORT], as for an agent.
type Options struct {
	Directory      string   // the node's directory
	Bind           []string // port 0 picks a free port; empty: all addresses
	Advertise      string
	Join           []string
	Bootstrap      bool              // start a new cluster; needs the role keymaster
	Views          bool              // with Bootstrap: the members agree on views
	Preset         string            // lan (the default), wan or local
	Settings       map[string]string // timings and limits, such as "probe_interval": "500ms"
	Tags           map[string]string
	PassphraseFile string
	QuorumEvents   []string
	RefusedEvents  []string
	AcceptedPools  []AcceptedPool
	AdminSocket    bool   // commands such as `quorumor members` work on this node
	Queries        bool   // receive *Query items, and reply to each; otherwise the node declines queries
	LogLevel       string // debug, info, warning or error: receive *LogEntry items from this level up
	Voters         bool   // with Bootstrap and Views: only members with the role "voter" vote

	Invitation        string        // a file from `quorumor authority invite`, used while Directory has no credential
	Name              string        // under which the invitation admits this node; default: the host name
	InvitationTimeout time.Duration // how long Start waits for admission; default 1 minute

	Root string // the fingerprint of the root that may replace the authority; default: the one that it names

	Allow []Allow // the first whose On matches decides

	TestCluster string // in place of Directory: this process's nodes with the same text form a throw-away cluster

	Calls bool // receive *Call items; otherwise calls of at most 512 bytes count as queries
	// Acknowledge and discard messages. Set this if you never read Items, or their senders time out.
	IgnoreMessages bool
}

// Allow says which members may send what to a node, as an [[allow]] table of an agent.
type Allow struct {
	On      []string // such as "user:deploy"
	From    []string // such as "role:ops"; empty: nobody
	Signers int      // so many of them must send the same event; default 1
}

// AcceptedPool is another cluster whose forwarded events and queries a node accepts.
type AcceptedPool struct {
	Name             string
	Authority, Label string // `quorumor authority show` prints them
	Liars            int    // a quorum event from there needs more signers than this
	Root             string // the fingerprint of its root: the node then follows it to a new authority
}

func (a *arguments) rule(rule Allow) C.quorumor_rule {
	if rule.Signers == 0 {
		rule.Signers = 1
	}
	on, from := a.text(strings.Join(rule.On, ",")), a.text(strings.Join(rule.From, ","))
	return C.quorumor_rule{on: on, from: from, signers: a.count(rule.Signers)}
}

func (o *Options) apply(a *arguments, to *C.quorumor_options) {
	set := func(name, value string) {
		key, text := a.text(name), a.text(value)
		a.check(func() C.quorumor_status { return C.quorumor_options_set(to, key, text) })
	}
	for name, value := range map[string]string{
		"directory": o.Directory, "advertise": o.Advertise, "preset": o.Preset, "passphrase_file": o.PassphraseFile,
		"log_level": o.LogLevel, "bootstrap": strconv.FormatBool(o.Bootstrap), "views": strconv.FormatBool(o.Views),
		"admin_socket": strconv.FormatBool(o.AdminSocket), "voters": strconv.FormatBool(o.Voters),
		"invitation": o.Invitation, "name": o.Name, "root": o.Root, "test_cluster": o.TestCluster,
	} {
		if value != "" {
			set(name, value)
		}
	}
	if o.InvitationTimeout != 0 {
		set("invitation_timeout", strconv.Itoa(int(a.milliseconds(o.InvitationTimeout, 0)))+"ms")
	}
	for name, values := range map[string][]string{
		"bind": o.Bind, "join": o.Join, "quorum_events": o.QuorumEvents, "refused_events": o.RefusedEvents,
	} {
		for _, value := range values {
			set(name, value)
		}
	}
	for name, value := range o.Settings {
		set(name, value)
	}
	for name, value := range o.Tags {
		key, text := a.text(name), a.text(value)
		a.check(func() C.quorumor_status { return C.quorumor_options_set_tag(to, key, text) })
	}
	for _, pool := range o.AcceptedPools {
		name, authority, label, liars := a.text(pool.Name), a.text(pool.Authority), a.text(pool.Label), a.count(pool.Liars)
		a.check(func() C.quorumor_status { return C.quorumor_options_accept_pool(to, name, authority, label, liars) })
		root := a.text(pool.Root)
		a.check(func() C.quorumor_status { return C.quorumor_options_set_pool_root(to, name, root) })
	}
	for _, rule := range o.Allow {
		r := a.rule(rule)
		a.check(func() C.quorumor_status { return C.quorumor_options_allow(to, r.on, r.from, r.signers) })
	}
	var kinds C.uint32_t = C.QUORUMOR_NOTICE | C.QUORUMOR_EVENT | C.QUORUMOR_MESSAGE | C.QUORUMOR_STATE | C.QUORUMOR_VIEW
	if o.Queries {
		kinds |= C.QUORUMOR_QUERY
	}
	if o.IgnoreMessages {
		kinds &^= C.QUORUMOR_MESSAGE
	}
	if o.Calls {
		kinds |= C.QUORUMOR_CALL
	}
	if o.LogLevel != "" {
		kinds |= C.QUORUMOR_LOG
	}
	a.check(func() C.quorumor_status { return C.quorumor_options_receive(to, kinds) })
	a.check(func() C.quorumor_status { return C.quorumor_options_expire_calls(to) })
}
