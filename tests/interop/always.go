// Signs with keys that ask for the PIN each time (CKA_ALWAYS_AUTHENTICATE), from many goroutines.
// Go moves a goroutine to another thread whenever it likes, so the calls that make up one signature
// come from several threads.
//
//	always MODULE PIN-FILE COUNT   makes two such keys, signs COUNT times, and verifies each signature
package main

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"errors"
	"fmt"
	"math/big"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/miekg/pkcs11"
)

const goroutines = 16

var p256 = []byte{0x06, 0x08, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x03, 0x01, 0x07}

func must(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// A key that always asks, and what its signatures are verified with.
type key struct {
	handle    pkcs11.ObjectHandle
	mechanism *pkcs11.Mechanism
	verify    func(digest, signature []byte) error
}

func findSlot(module *pkcs11.Ctx) uint {
	slots, err := module.GetSlotList(true)
	must(err)
	for _, slot := range slots {
		info, err := module.GetTokenInfo(slot)
		must(err)
		if strings.TrimRight(info.Label, " \x00") == "interop" {
			return slot
		}
	}
	must(errors.New("there is no token interop"))
	return 0
}

func makePair(module *pkcs11.Ctx, session pkcs11.SessionHandle, mechanism uint,
	parameter *pkcs11.Attribute) (public, private pkcs11.ObjectHandle) {
	public, private, err := module.GenerateKeyPair(session,
		[]*pkcs11.Mechanism{pkcs11.NewMechanism(mechanism, nil)},
		[]*pkcs11.Attribute{pkcs11.NewAttribute(pkcs11.CKA_TOKEN, true), parameter},
		[]*pkcs11.Attribute{
			pkcs11.NewAttribute(pkcs11.CKA_TOKEN, true),
			pkcs11.NewAttribute(pkcs11.CKA_SIGN, true),
			pkcs11.NewAttribute(pkcs11.CKA_ALWAYS_AUTHENTICATE, true)})
	must(err)
	return public, private
}

func read(module *pkcs11.Ctx, session pkcs11.SessionHandle, object pkcs11.ObjectHandle,
	attribute uint) []byte {
	values, err := module.GetAttributeValue(session, object,
		[]*pkcs11.Attribute{pkcs11.NewAttribute(attribute, nil)})
	must(err)
	return values[0].Value
}

func makeEC(module *pkcs11.Ctx, session pkcs11.SessionHandle) key {
	public, private := makePair(module, session, pkcs11.CKM_EC_KEY_PAIR_GEN,
		pkcs11.NewAttribute(pkcs11.CKA_EC_PARAMS, p256))
	point := read(module, session, public, pkcs11.CKA_EC_POINT)[2:] // an OCTET STRING
	x, y := elliptic.Unmarshal(elliptic.P256(), point)
	verifier := &ecdsa.PublicKey{Curve: elliptic.P256(), X: x, Y: y}
	return key{private, pkcs11.NewMechanism(pkcs11.CKM_ECDSA, nil),
		func(digest, signature []byte) error {
			r, s := new(big.Int).SetBytes(signature[:32]), new(big.Int).SetBytes(signature[32:])
			if !ecdsa.Verify(verifier, digest, r, s) {
				return errors.New("an ECDSA signature is wrong")
			}
			return nil
		}}
}

func makeRSA(module *pkcs11.Ctx, session pkcs11.SessionHandle) key {
	public, private := makePair(module, session, pkcs11.CKM_RSA_PKCS_KEY_PAIR_GEN,
		pkcs11.NewAttribute(pkcs11.CKA_MODULUS_BITS, 2048))
	modulus := new(big.Int).SetBytes(read(module, session, public, pkcs11.CKA_MODULUS))
	verifier := &rsa.PublicKey{N: modulus, E: 65537}
	pss := pkcs11.NewPSSParams(pkcs11.CKM_SHA256, pkcs11.CKG_MGF1_SHA256, sha256.Size)
	return key{private, pkcs11.NewMechanism(pkcs11.CKM_RSA_PKCS_PSS, pss),
		func(digest, signature []byte) error {
			return rsa.VerifyPSS(verifier, crypto.SHA256, digest, signature, nil)
		}}
}

func sign(module *pkcs11.Ctx, session pkcs11.SessionHandle, key key, pin string) error {
	digest := make([]byte, sha256.Size)
	rand.Read(digest)
	if err := module.SignInit(session, []*pkcs11.Mechanism{key.mechanism}, key.handle); err != nil {
		return fmt.Errorf("C_SignInit: %w", err)
	}
	if err := module.Login(session, pkcs11.CKU_CONTEXT_SPECIFIC, pin); err != nil {
		return fmt.Errorf("C_Login: %w", err)
	}
	signature, err := module.Sign(session, digest)
	if err != nil {
		return fmt.Errorf("C_Sign: %w", err)
	}
	return key.verify(digest, signature)
}

func main() {
	if len(os.Args) != 4 {
		fmt.Fprintln(os.Stderr, "usage: always MODULE PIN-FILE COUNT")
		os.Exit(2)
	}
	text, err := os.ReadFile(os.Args[2])
	must(err)
	pin := string(text)
	count, err := strconv.ParseInt(os.Args[3], 10, 64)
	must(err)
	module := pkcs11.New(os.Args[1])
	if module == nil {
		must(errors.New("the module cannot be loaded"))
	}
	must(module.Initialize())
	slot := findSlot(module)
	open := func() pkcs11.SessionHandle {
		session, err := module.OpenSession(slot, pkcs11.CKF_SERIAL_SESSION|pkcs11.CKF_RW_SESSION)
		must(err)
		return session
	}
	first := open()
	must(module.Login(first, pkcs11.CKU_USER, pin))
	keys := []key{makeEC(module, first), makeRSA(module, first)}

	// Without its PIN such a key does nothing.
	must(module.SignInit(first, []*pkcs11.Mechanism{keys[0].mechanism}, keys[0].handle))
	if _, err := module.Sign(first, make([]byte, sha256.Size)); err == nil {
		must(errors.New("a key that always asks for the PIN has signed without it"))
	}

	fmt.Println("signing")
	var left, failed atomic.Int64
	var running sync.WaitGroup
	left.Store(count)
	begun := time.Now()
	for i := 0; i < goroutines; i++ {
		running.Add(1)
		go func(key key) {
			defer running.Done()
			session := open()
			for left.Add(-1) >= 0 {
				if err := sign(module, session, key, pin); err != nil {
					failed.Add(1)
					fmt.Fprintln(os.Stderr, err)
				}
			}
		}(keys[i%len(keys)])
	}
	running.Wait()
	fmt.Printf("%d signatures with the PIN for each, %d failed, %.1f s\n", count, failed.Load(),
		time.Since(begun).Seconds())
	must(module.Finalize())
	if failed.Load() > 0 {
		os.Exit(1)
	}
}
