// Makes the PKCS#11 calls of programs that are in no Debian package, one program a file. Each file
// names the source that its calls, attributes and mechanisms were read from.
//
//	calls PROGRAM MODULE PIN-FILE           makes the program's keys and does its work once
//	calls PROGRAM MODULE PIN-FILE --serve   goes on until SIGTERM, then says how often and how long
//
// Both fail if anything failed. What the token signs and decrypts, Go's own code checks.
package main

import (
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/ThalesIgnite/crypto11"
	"github.com/miekg/pkcs11"
)

const (
	tokenLabel = "interop"
	pause      = 20 * time.Millisecond
)

// Its work is done again and again, by the same process.
type program interface {
	work() error
}

type settings struct {
	module, pin string
	suffix      string // makes the keys of each process its own
}

var programs = map[string]func(settings) (program, error){
	"cosign":     newCosign,
	"ejbca":      newEjbca,
	"openbao":    newOpenbao,
	"step-ca":    newStepCA,
}

var errWrong = errors.New("the token's answer is wrong")

// Opens the token as all programs with crypto11 do. The context lives as long as the process.
func (s settings) open() (*crypto11.Context, error) {
	return crypto11.Configure(&crypto11.Config{Path: s.module, TokenLabel: tokenLabel, Pin: s.pin})
}

// By the label, which the library gives back without its padding.
func findSlot(module *pkcs11.Ctx) (uint, error) {
	slots, err := module.GetSlotList(true)
	if err != nil {
		return 0, err
	}
	for _, slot := range slots {
		info, err := module.GetTokenInfo(slot)
		if err != nil {
			return 0, err
		}
		if info.Label == tokenLabel {
			return slot, nil
		}
	}
	return 0, errors.New("there is no such token")
}

func serve(running program) error {
	var longest time.Duration
	turns, failed := 0, 0
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTERM)
	for {
		begun := time.Now()
		if err := running.work(); err != nil {
			fmt.Fprintln(os.Stderr, err)
			failed++
		}
		turns++
		if took := time.Since(begun); took > longest {
			longest = took
		}
		if turns == 1 {
			fmt.Println("ready")
		}
		select {
		case <-signals:
			fmt.Printf("%d turns, %d failed, longest %d ms\n", turns, failed, longest.Milliseconds())
			if failed > 0 {
				return errors.New("not every turn succeeded")
			}
			return nil
		case <-time.After(pause):
		}
	}
}

func run(name, module, pinFile string, serves bool) error {
	start, known := programs[name]
	if !known {
		return fmt.Errorf("there is no program %s here", name)
	}
	pin, err := os.ReadFile(pinFile)
	if err != nil {
		return err
	}
	running, err := start(settings{module, string(pin), fmt.Sprint("-", os.Getpid())})
	if err != nil {
		return err
	}
	if serves {
		return serve(running)
	}
	return running.work()
}

func main() {
	serves := len(os.Args) == 5 && os.Args[4] == "--serve"
	if len(os.Args) != 4 && !serves {
		fmt.Fprintln(os.Stderr, "usage: calls PROGRAM MODULE PIN-FILE [--serve]")
		os.Exit(2)
	}
	if err := run(os.Args[1], os.Args[2], os.Args[3], serves); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
