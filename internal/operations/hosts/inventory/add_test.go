// SPDX-License-Identifier: Apache-2.0

package inventory

import (
	"encoding/pem"
	"fmt"
	"slices"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/knownhosts"
	corev1 "k8s.io/api/core/v1"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
)

// add adds servers with the user's key.
func (b *bench) add(request AddRequest, servers ...*sshd) ([]hostsv1.Host, error) {
	for _, s := range servers {
		request.Destinations = append(request.Destinations, "admin@"+s.address)
	}
	if request.KeyFile == "" {
		request.KeyFile = b.keyFile
	}
	return b.Add(b.Context(), request)
}

func TestAddStoresOnlyHostsThatWork(t *testing.T) {
	b := newBench(t)
	one, twin, locked, other := b.startHost("One", b.key), b.startHost("one", b.key), b.startHost("locked", b.key), b.startHost("other", newKey())
	locked.wantsPassword.Store(true)
	_, err := b.add(AddRequest{AcceptNewKeys: true}, locked, other)
	wantError(t, err, "NOPASSWD", "authorized_keys")
	if len(b.hosts())+len(b.secrets()) > 0 {
		t.Fatal("something is stored for hosts that do not work")
	}
	added, err := b.add(AddRequest{AcceptNewKeys: true, Labels: []string{"rack=a"}, FailureDomain: "a", IgnoreChecks: []string{"Disk", "Disk"}}, one, locked,
		twin, one)
	wantError(t, err, locked.address+" is not added")
	if len(added) != 2 || added[0].Name != "127.0.0.1" || added[1].Name != "one" {
		t.Fatalf("added: %+v", added)
	}
	host, secrets := added[1], b.secrets()
	if host.Spec.HostKey != publicLine(one.public(0)) || host.Labels["rack"] != "a" || host.Spec.FailureDomain != "a" || len(host.Spec.IgnoreChecks) != 1 ||
		host.Status.Checked == "" {
		t.Errorf("Host: %+v", host)
	}
	if _, moves := secrets[0].Labels[moveLabel]; len(secrets) != 1 || secrets[0].Name != host.Spec.KeySecret || secrets[0].Type != corev1.SecretTypeSSHAuth ||
		!moves {
		t.Errorf("%d Secrets, the first: %+v", len(secrets), secrets[0].ObjectMeta)
	}
}

func TestAddAgainKeepsClaimAndSettings(t *testing.T) {
	b := newBench(t)
	s := b.startHost("one", b.key)
	host := must(b.add(AddRequest{AcceptNewKeys: true, Labels: []string{"a=1"}, FailureDomain: "a", AllowFiles: true}, s))[0]
	claim := hostsv1.HostClaim{ID: "id", Phase: hostsv1.ClaimActive}
	host.Spec.Claim = &claim
	b.ok(b.Client.Update(t.Context(), &host))
	again := must(b.Add(t.Context(), AddRequest{Destinations: []string{s.address}, Labels: []string{"b=2"}}))[0]
	if *again.Spec.Claim != claim || again.Spec.SSHServer != host.Spec.SSHServer || len(again.Labels) != 2 || again.Spec.FailureDomain != "a" ||
		!again.Spec.AllowFiles {
		t.Errorf("updated Host: %+v", again)
	}
	_, err := b.add(AddRequest{Name: "renamed"}, s)
	wantError(t, err, "cannot be renamed")
	_, err = b.add(AddRequest{NodeAddress: "192.0.2.9"}, s)
	wantError(t, err, "cannot change")
	_, err = b.add(AddRequest{Name: "one", AcceptNewKeys: true}, b.startHost("two", b.key))
	wantError(t, err, "choose another --name")
}

func TestAddAsksBeforeItTrustsAKey(t *testing.T) {
	b := newBench(t)
	s := b.startHost("one", b.key)
	_, err := b.add(AddRequest{}, s)
	wantError(t, err, "--host-key "+s.fingerprint(0), "--accept-new-keys")
	question, answer := "", false
	confirm := func(text string) (bool, error) {
		question = text
		return answer, nil
	}
	b.Confirm = confirm
	_, err = b.add(AddRequest{}, s)
	if wantError(t, err, "not trusted"); s.logins.Load() > 0 || !strings.Contains(question, s.fingerprint(0)) {
		t.Fatalf("%d logins after the question %q", s.logins.Load(), question)
	}
	answer = true
	must(b.add(AddRequest{}, s))

	old := s.fingerprint(0)
	s.reinstall()
	b.Confirm = nil
	// The user's own file does not overrule the pinned key.
	b.write("known_hosts", s.knownName()+" "+publicLine(s.public(0)))
	_, err = b.add(AddRequest{AcceptNewKeys: true}, s)
	wantError(t, err, "CHANGED from "+old+" (Host one) to "+s.fingerprint(0))
	if host := must(b.add(AddRequest{HostKeys: []string{s.fingerprint(1)}}, s))[0]; host.Spec.HostKey != publicLine(s.public(1)) {
		t.Errorf("the fingerprint of the second key type pins %s", host.Spec.HostKey)
	}
	s.reinstall()
	b.Confirm = confirm
	if must(b.add(AddRequest{AcceptNewKeys: true}, s)); !strings.Contains(question, "Trust the changed key?") {
		t.Errorf("question: %s", question)
	}
}

func TestAddReadsKnownHosts(t *testing.T) {
	stranger := publicLine(must(ssh.NewPublicKey(newKey().Public())))
	// NAME and HASH name the server, and KEY0 and KEY1 are its keys.
	for text, refusal := range map[string]string{
		"HASH KEY0":                              "",
		"\ufeffNAME KEY1 comment\r\nrubbish\r\n": "",
		"NAME ssh-future AAAA\n\n# x\n  other,[127.0.0.?]:*\tKEY0": "",
		"NAME " + stranger + "\nNAME KEY0":                         "",
		"127.0.0.1 KEY0":                                           "unknown key",
		"*,!NAME KEY0":                                             "unknown key",
		"#NAME KEY0\n@cert-authority * KEY0":                       "unknown key",
		"\nNAME " + stranger:                                       "known_hosts:2",
		"NAME KEY0\n@revoked * KEY0":                               "revoked",
	} {
		b := newBench(t)
		s := b.startHost("one", b.key)
		b.write("known_hosts", strings.NewReplacer("NAME", s.knownName(), "HASH", knownhosts.HashHostname(s.knownName()),
			"KEY0", publicLine(s.public(0)), "KEY1", publicLine(s.public(1))).Replace(text))
		if _, err := b.add(AddRequest{}, s); (err == nil) != (refusal == "") || err != nil && !strings.Contains(err.Error(), refusal) {
			t.Errorf("%q: want the refusal %q, got: %v", text, refusal, err)
		}
	}
}

func TestAddThroughAJumpHost(t *testing.T) {
	b, gateKey := newBench(t), newKey()
	gate, one, two := b.startHost("gate", gateKey), b.startHost("one", b.key), b.startHost("two", b.key)
	gate.reachable.Store(one.address, true)
	questions := 0
	b.Confirm = func(string) (bool, error) {
		questions++
		return true, nil
	}
	request := AddRequest{Jump: "me@" + gate.address, JumpKeyFile: b.write("gate", string(pem.EncodeToMemory(must(ssh.MarshalPrivateKey(gateKey, "")))))}
	added, err := b.add(request, one, two)
	wantError(t, err, "AllowTcpForwarding")
	if jump := added[0].Spec.Jump; questions != 2 || jump.User != "me" || jump.HostKey != publicLine(gate.public(0)) || len(b.secrets()) != 2 {
		t.Fatalf("%d questions, %d Secrets, jump host %+v", questions, len(b.secrets()), jump)
	}
	if again := must(b.add(AddRequest{}, one))[0]; questions != 2 || *again.Spec.Jump != *added[0].Spec.Jump {
		t.Errorf("after an update: %d questions, jump host %+v", questions, again.Spec.Jump)
	}
	if direct := must(b.add(AddRequest{Jump: NoJump}, one))[0]; direct.Spec.Jump != nil || len(b.secrets()) != 1 {
		t.Errorf("without the jump host: %+v and %d Secrets", direct.Spec.Jump, len(b.secrets()))
	}
}

func TestAddReadsTheSSHConfiguration(t *testing.T) {
	b := newBench(t)
	b.needSSH()
	gate, s := b.startHost("gate", b.key), b.startHost("one", b.key)
	gate.reachable.Store(s.address, true)
	b.write("my keys", fmt.Sprintf("alias %s\n%s %s\n", publicLine(s.public(1)), gate.knownName(), publicLine(gate.public(0))))
	b.write("more/rack", fmt.Sprintf("Host n?\n User ops\n IdentityFile ~/.ssh/missing\n IdentityFile %%d/.ssh/fleet\n ProxyJump me@gate\n HostKeyAlias alias\n"+
		"Host gate\n Port %s\n", gate.port))
	b.write("config", fmt.Sprintf("Include %s/.ssh/more/*\nHost command\n ProxyCommand false\nHost chain\n ProxyJump gate,gate\nHost nested\n ProxyJump n1\n"+
		"Host *\n HostName 127.0.0.1\n Port %s\n UserKnownHostsFile \"~/.ssh/my keys\" ~/.ssh/none\n", b.home, s.port))
	spec := must(b.Add(t.Context(), AddRequest{Destinations: []string{"n1"}}))[0].Spec
	if spec.User != "ops" || spec.Address != "127.0.0.1" || spec.HostKey != publicLine(s.public(1)) || spec.Jump.User != "me" ||
		fmt.Sprint(spec.Jump.Port) != gate.port {
		t.Errorf("spec: %+v, jump host: %+v", spec, spec.Jump)
	}
	for name, refusal := range map[string]string{"command": "ProxyCommand", "chain": "chain of jump hosts", "nested": "chain of jump hosts"} {
		_, err := b.Add(t.Context(), AddRequest{Destinations: []string{name}})
		wantError(t, err, refusal)
	}
	b.write("config", "Nonsense yes\n")
	_, err := b.add(AddRequest{}, s)
	wantError(t, err, "line 1")
}

func TestAddStoresTheIdentityFileThatFits(t *testing.T) {
	b, gateKey := newBench(t), newKey()
	b.needSSH()
	gate, s := b.startHost("gate", gateKey), b.startHost("one", b.key)
	gate.reachable.Store(s.address, true)
	b.write("personal", string(pem.EncodeToMemory(must(ssh.MarshalPrivateKey(newKey(), "")))))
	b.write("gate", string(pem.EncodeToMemory(must(ssh.MarshalPrivateKey(gateKey, "")))))
	b.write("config", "IdentityFile ~/.ssh/personal\nIdentityFile ~/.ssh/gate\nIdentityFile ~/.ssh/fleet\n")
	added, err := b.Add(t.Context(), AddRequest{Destinations: []string{s.address}, Jump: gate.address, AcceptNewKeys: true})
	if b.ok(err); added[0].Spec.KeySecret != must(b.readKey(b.keyFile)).secret || len(b.secrets()) != 2 {
		t.Errorf("%d Secrets for %+v", len(b.secrets()), added[0].Spec)
	}
}

func TestAddNeverTakesADefaultKey(t *testing.T) {
	b := newBench(t)
	b.write("id_ed25519", string(pem.EncodeToMemory(must(ssh.MarshalPrivateKey(b.key, "")))))
	_, err := b.Add(t.Context(), AddRequest{Destinations: []string{b.startHost("one", b.key).address}, AcceptNewKeys: true})
	wantError(t, err, "--key FILE")
}

func TestAddWithoutTheProgramSSH(t *testing.T) {
	b := newBench(t)
	t.Setenv("PATH", t.TempDir())
	s := b.startHost("one", b.key)
	b.write("config", "")
	b.write("known_hosts", s.knownName()+" "+publicLine(s.public(0)))
	if must(b.add(AddRequest{}, s)); !strings.Contains(b.reports[0], "ssh is not installed") {
		t.Errorf("reports: %q", b.reports)
	}
}

func TestReadKey(t *testing.T) {
	b := newBench(t)
	plain := string(pem.EncodeToMemory(must(ssh.MarshalPrivateKey(b.key, ""))))
	secret := strings.Split(plain, "\n")[2]
	want := must(b.readKey(b.keyFile)).secret
	if got := must(b.readKey(b.write("windows", "\ufeff"+strings.ReplaceAll(plain, "\n", "\r\n")))).secret; got != want {
		t.Errorf("the same key has the Secrets %s and %s", got, want)
	}
	locked := b.write("locked", string(pem.EncodeToMemory(must(ssh.MarshalPrivateKeyWithPassphrase(b.key, "", []byte("right"))))))
	for path, refusal := range map[string]string{
		b.write("fleet.pub", publicLine(must(ssh.NewPublicKey(b.key.Public())))): "is a public key",
		b.write("cut", plain[:len(plain)-40]):                                    "no usable private key",
		b.write("empty", ""):                                                     "no usable private key",
		b.write("putty", "PuTTY-User-Key-File-3: ssh-ed25519"):                   "puttygen",
		locked: "has a passphrase", b.home: "is a directory", plain: "not its content",
	} {
		_, err := b.readKey(path)
		if wantError(t, err, refusal); strings.Contains(err.Error(), secret) {
			t.Errorf("the error %q quotes the key", refusal)
		}
	}
	passphrases := []string{"wrong", "right"}
	b.Passphrase = func(string) (next []byte, _ error) {
		next, passphrases = []byte(passphrases[0]), passphrases[1:]
		return next, nil
	}
	_, err := b.readKey(locked)
	wantError(t, err, "does not open")
	opened := must(b.readKey(locked))
	if _, err := ssh.ParsePrivateKey(opened.text); err != nil || opened.secret != want || !strings.Contains(b.reports[0], "without its passphrase") {
		t.Errorf("opened key: %v, Secret %s, reports %q", err, opened.secret, b.reports)
	}
}

func TestValidateAddRequest(t *testing.T) {
	for text, want := range map[string]destination{
		"a": {address: "a"}, "me@corp@a.example:0022": {"me@corp", "a.example", 22}, "[2001:db8::1]:2": {"", "2001:db8::1", 2},
		"me@2001:db8::1": {"me", "2001:db8::1", 0}, "ssh://me@[2001:db8::1]": {"me", "2001:db8::1", 0},
	} {
		if got, err := parseDestination(text); err != nil || got != want {
			t.Errorf("%s: %+v, %v", text, got, err)
		}
	}
	one := []string{"a"}
	requests := []AddRequest{
		{}, {Destinations: []string{"a", "b"}, Name: "n"}, {Destinations: one, Name: "A"}, {Destinations: one, NodeAddress: "::1"},
		{Destinations: one, Labels: one}, {Destinations: one, IgnoreChecks: []string{"Sudo"}}, {Destinations: one, HostKeys: one}, {Destinations: one, Jump: "a,b"},
	}
	for _, text := range []string{"", "-oX", "-l@a", "a b", "a;b", "a:0", "a:65536", "a:", "@a", "me:secret@a", "192.0.2.0/24", "fe80::1%eth0"} {
		requests = append(requests, AddRequest{Destinations: []string{text}})
	}
	for _, request := range requests {
		if err := request.Validate(); err == nil || strings.Contains(err.Error(), "secret") {
			t.Errorf("%+v: %v", request, err)
		}
	}
}

func FuzzParsers(f *testing.F) {
	f.Add("me@[::1]:22")
	f.Add("@revoked |1|YQ==|YQ==,![a]:* ssh-ed25519 AAAA\nuser a\nhostname b\nport 1\nidentityfile %d")
	f.Fuzz(func(t *testing.T, text string) {
		parseKnownHosts([]byte(text), "file", "[a]:1")
		_, _ = sshConfig{}.parse(destination{}, text)
		d, err := parseDestination(text)
		if err == nil && slices.ContainsFunc([]string{d.user, d.address}, func(word string) bool {
			return strings.HasPrefix(word, "-") || strings.ContainsAny(word, " \n;'\"`%")
		}) {
			t.Errorf("%q gives ssh the arguments %+v", text, d)
		}
	})
}
