// Signer signs each line of standard input with a P-256 key, through miekg/pkcs11 and a pool of
// sessions. The module handles the failure of a node.
//
//	signer MODULE PARTITION LABEL PIN-FILE POOL-SIZE
package main

import (
	"bufio"
	"crypto/sha256"
	"errors"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/miekg/pkcs11"
)

// A Signer is safe for concurrent use. It owns the module, so a process has only one Signer.
type Signer struct {
	module  *pkcs11.Ctx
	key     pkcs11.ObjectHandle
	idle    chan pkcs11.SessionHandle
	pinFile string

	loginLock sync.Mutex
	refused   [sha256.Size]byte // the hash of the last wrong PIN
}

// Open opens size sessions, logs in and finds the key.
func Open(path, partition, label, pinFile string, size int) (*Signer, error) {
	module := pkcs11.New(path)
	if module == nil {
		return nil, fmt.Errorf("cannot load %s", path)
	}
	if err := module.Initialize(); err != nil {
		module.Destroy()
		return nil, fmt.Errorf("initializing the module: %w", err)
	}
	s := &Signer{module: module, idle: make(chan pkcs11.SessionHandle, size), pinFile: pinFile}
	if err := s.start(partition, label); err != nil {
		module.Finalize()
		module.Destroy()
		return nil, err
	}
	return s, nil
}

func (s *Signer) start(partition, label string) error {
	slot, err := s.findSlot(partition)
	if err != nil {
		return err
	}
	var session pkcs11.SessionHandle
	for len(s.idle) < cap(s.idle) {
		if session, err = s.module.OpenSession(slot, pkcs11.CKF_SERIAL_SESSION); err != nil {
			return fmt.Errorf("opening a session: %w", err)
		}
		s.idle <- session
	}
	// All sessions share the login and the key's handle.
	if err := s.logIn(session); err != nil {
		return fmt.Errorf("logging in: %w", err)
	}
	s.key, err = s.findKey(session, label)
	return err
}

func (s *Signer) findSlot(partition string) (uint, error) {
	slots, err := s.module.GetSlotList(true)
	if err != nil {
		return 0, fmt.Errorf("listing the partitions: %w", err)
	}
	for _, slot := range slots {
		if token, err := s.module.GetTokenInfo(slot); err != nil || token.Label == partition {
			return slot, err
		}
	}
	return 0, fmt.Errorf("found no partition %s; run quadhsm client check", partition)
}

func (s *Signer) findKey(session pkcs11.SessionHandle, label string) (pkcs11.ObjectHandle, error) {
	if err := s.module.FindObjectsInit(session, []*pkcs11.Attribute{
		pkcs11.NewAttribute(pkcs11.CKA_CLASS, pkcs11.CKO_PRIVATE_KEY),
		pkcs11.NewAttribute(pkcs11.CKA_LABEL, label),
	}); err != nil {
		return 0, fmt.Errorf("finding the key: %w", err)
	}
	defer s.module.FindObjectsFinal(session)
	keys, _, err := s.module.FindObjects(session, 2)
	if err != nil {
		return 0, fmt.Errorf("finding the key: %w", err)
	}
	if len(keys) != 1 {
		return 0, fmt.Errorf("expected one private key %s, found %d", label, len(keys))
	}
	return keys[0], nil
}

// logIn tries a wrong PIN only once, because repeated attempts would lock the client out.
func (s *Signer) logIn(session pkcs11.SessionHandle) error {
	s.loginLock.Lock()
	defer s.loginLock.Unlock()
	pin, err := os.ReadFile(s.pinFile)
	if err != nil {
		return err
	}
	if hash := sha256.Sum256(pin); hash != s.refused {
		switch err := s.module.Login(session, pkcs11.CKU_USER, strings.TrimRight(string(pin), "\r\n")); err {
		case nil, pkcs11.Error(pkcs11.CKR_USER_ALREADY_LOGGED_IN):
			return nil
		case pkcs11.Error(pkcs11.CKR_PIN_INCORRECT):
			s.refused = hash
		default:
			return err
		}
	}
	return fmt.Errorf("the PIN is wrong; correct %s", s.pinFile)
}

// Sign waits for an idle session, and returns r and s of an ECDSA signature with SHA-256.
func (s *Signer) Sign(message []byte) ([]byte, error) {
	digest := sha256.Sum256(message)
	session, ok := <-s.idle
	if !ok {
		return nil, errors.New("the signer is closed")
	}
	defer func() { s.idle <- session }()
	signature, err := s.signOnce(session, digest[:])
	if !errors.Is(err, pkcs11.Error(pkcs11.CKR_USER_NOT_LOGGED_IN)) {
		return signature, err
	}
	if err := s.logIn(session); err != nil {
		return nil, fmt.Errorf("logging in again: %w", err)
	}
	return s.signOnce(session, digest[:])
}

func (s *Signer) signOnce(session pkcs11.SessionHandle, digest []byte) ([]byte, error) {
	ecdsa := []*pkcs11.Mechanism{pkcs11.NewMechanism(pkcs11.CKM_ECDSA, nil)}
	if err := s.module.SignInit(session, ecdsa, s.key); err != nil {
		return nil, err
	}
	return s.module.Sign(session, digest)
}

// Close waits for the pending signatures, and ends the sessions and the login. Call it once.
func (s *Signer) Close() error {
	for i := 0; i < cap(s.idle); i++ {
		<-s.idle
	}
	close(s.idle)
	defer s.module.Destroy()
	return s.module.Finalize()
}

func signLines(signer *Signer, size int) bool {
	var workers sync.WaitGroup
	var failed atomic.Bool
	messages := make(chan string)
	for i := 0; i < size; i++ {
		workers.Add(1)
		go func() {
			defer workers.Done()
			for message := range messages {
				signature, err := signer.Sign([]byte(message))
				if err == nil {
					_, err = fmt.Printf("%x %s\n", signature, message)
				}
				if err != nil {
					log.Print("cannot sign: ", err)
					failed.Store(true)
				}
			}
		}()
	}
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		messages <- lines.Text()
	}
	close(messages)
	workers.Wait()
	if err := lines.Err(); err != nil {
		log.Print("cannot read: ", err)
		return false
	}
	return !failed.Load()
}

func main() {
	log.SetFlags(0)
	size, err := strconv.Atoi(os.Args[len(os.Args)-1])
	if len(os.Args) != 6 || err != nil || size < 1 {
		log.Fatal("usage: signer MODULE PARTITION LABEL PIN-FILE POOL-SIZE")
	}
	signer, err := Open(os.Args[1], os.Args[2], os.Args[3], os.Args[4], size)
	if err != nil {
		log.Fatal("cannot start: ", err)
	}
	ok := signLines(signer, size)
	if err := signer.Close(); err != nil {
		log.Fatal("cannot close: ", err)
	}
	if !ok {
		os.Exit(1)
	}
}
