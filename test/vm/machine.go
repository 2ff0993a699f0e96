// SPDX-License-Identifier: Apache-2.0

package vm

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"
)

const (
	// keepVariable keeps the machine of a failed test running.
	keepVariable = "SLIPWAY_TEST_VM_KEEP"
	// bootTimeout is for software emulation on a busy host.
	bootTimeout = 15 * time.Minute
	// fastKernel are the kernel's arguments against work that is slow under emulation. With random addresses, qemu translates a
	// program again for each process. Precise timers access a device for each sleep, and so does the clock that the kernel
	// chooses on a busy host.
	fastKernel = "norandmaps highres=off nohz=off tsc=reliable mitigations=off init_on_alloc=0 nowatchdog cryptomgr.notests"
	// With slowClock, the kernel assumes a processor of 12 GHz, so its clock runs about four times too slowly. At real speed, the
	// periodic work of two control planes exceeds the emulated processors, and their timeouts and retries add more.
	slowClock = "tsc_early_khz=12000000"
	// kvmTimeout is the time in which a kernel under KVM writes its first line.
	kvmTimeout = 20 * time.Second
)

// Machine is a running Debian. It ends with its test.
type Machine struct {
	// Address is the host and port of its SSH server, which identifies itself with HostKey.
	Address string
	HostKey ssh.PublicKey

	t      *testing.T
	folder string
	key    ssh.Signer
	client *ssh.Client
	// nic describes the machine's network to qemu.
	nic string
	// kill ends qemu, and ended is closed when it has ended.
	kill  context.CancelFunc
	ended chan struct{}
}

// Start builds a machine and waits for its boot.
func Start(t *testing.T, options Options) *Machine {
	t.Helper()
	m := &Machine{t: t, folder: t.TempDir()}
	connect := m.forwardPort
	if options.Tap {
		connect = m.addTap
	}
	began := time.Now()
	m.makeDisk(options, connect())
	t.Logf("built the disk in %s", time.Since(began).Round(time.Second))

	// Some virtual hosts offer KVM and cannot run a guest with it.
	m.startQEMU("", "-accel", "kvm", "-cpu", "host")
	if !m.kernelStarts() {
		m.stop()
		t.Log("KVM does not work here; using software emulation")
		// Programs choose vector instructions if the processor has them, and their emulation is slow.
		m.startQEMU(fastKernel+" "+slowClock, "-accel", "tcg,thread=multi", "-cpu", "Nehalem")
	}
	t.Cleanup(m.cleanUp)
	t.Logf("to log in: %s", m.loginCommand())
	m.waitForBoot("")
	return m
}

// KeyFile returns the path of the private key with which root logs in.
func (m *Machine) KeyFile() string { return filepath.Join(m.folder, "key") }

// Reboot shuts the machine down as its administrator would, and waits for the next boot.
func (m *Machine) Reboot() {
	m.t.Helper()
	boot := m.Run(readBootID)
	_, _ = m.Try("systemctl reboot") // the connection may end before the answer
	m.waitForBoot(boot)
}

// SetClock sets the machine's clock to this host's, as a time server would. It tolerates a machine that does not answer.
func (m *Machine) SetClock() {
	_, _ = m.tryWithin(loginTimeout, fmt.Sprintf("date --set=@%d", time.Now().Unix()+1))
}

const readBootID = "cat /proc/sys/kernel/random/boot_id"

// waitForBoot waits for the end of a boot with another ID than the previous one.
func (m *Machine) waitForBoot(previous string) {
	m.t.Helper()
	m.WaitFor(bootTimeout, fmt.Sprintf("[ $(%s) != %q ] && systemctl is-active multi-user.target", readBootID, previous))
}

func (m *Machine) startQEMU(kernel string, processor ...string) {
	m.t.Helper()
	log, err := os.Create(m.consoleFile())
	m.check(err)
	defer log.Close()
	ctx, kill := context.WithCancel(context.Background())
	qemu := exec.CommandContext(ctx, "qemu-system-x86_64", append(processor,
		"-smp", "2", "-m", "6G", "-nodefaults", "-display", "none", "-serial", "stdio", "-device", "virtio-rng-pci",
		"-nic", m.nic+",model=virtio-net-pci",
		"-drive", "file=disk,format=raw,if=virtio,cache=unsafe", "-kernel", "kernel", "-initrd", "initrd",
		// With nokaslr, each boot has the same free memory, from which the kernel derives many sysctls.
		"-append", "root=/dev/vda rw console=ttyS0 nokaslr "+kernel,
	)...)
	qemu.Dir, qemu.Stdout, qemu.Stderr = m.folder, log, log
	qemu.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} // a test that times out does not clean up
	ended := make(chan struct{})
	m.kill, m.ended = kill, ended
	m.check(qemu.Start())
	go func() {
		_ = qemu.Wait() // the console file has its errors
		close(ended)
	}()
}

// kernelStarts reports whether the kernel writes to the console in time.
func (m *Machine) kernelStarts() bool {
	for end := time.Now().Add(kvmTimeout); time.Now().Before(end) && m.runs(); time.Sleep(200 * time.Millisecond) {
		if console, _ := os.ReadFile(m.consoleFile()); bytes.Contains(console, []byte("Linux version")) {
			return true
		}
	}
	return false
}

func (m *Machine) consoleFile() string { return filepath.Join(m.folder, "console") }

func (m *Machine) runs() bool {
	select {
	case <-m.ended:
		return false
	default:
		return true
	}
}

func (m *Machine) stop() {
	m.kill()
	<-m.ended
}

func (m *Machine) cleanUp() {
	if m.t.Failed() {
		console, _ := os.ReadFile(m.consoleFile())
		m.t.Logf("the console ends with:\n%s", console[max(0, len(console)-3000):])
		if os.Getenv(keepVariable) != "" {
			m.t.Logf("the machine runs until you power it off: %s poweroff", m.loginCommand())
			<-m.ended
		}
	}
	m.disconnect()
	m.stop()
}

func (m *Machine) loginCommand() string {
	return fmt.Sprintf("ssh -i %s -o UserKnownHostsFile=/dev/null -o StrictHostKeyChecking=no ssh://root@%s", m.KeyFile(), m.Address)
}
