// Signs each line of standard input with a P-256 key, through pkcs11js and a pool of sessions.
// It needs Node.js 26.
//
//   UV_THREADPOOL_SIZE=N node signer.js MODULE PARTITION LABEL PIN-FILE POOL-SIZE
//
// C_SignAsync waits for the node in a thread of libuv, so the event loop keeps running. Files and
// DNS need the same threads, so N must exceed POOL-SIZE. The module handles the failure of a node.
'use strict';

const { createHash } = require('node:crypto');
const { readFileSync } = require('node:fs');
const { createInterface } = require('node:readline');
const pkcs11 = require('pkcs11js');

/**
 * pkcs11js does not protect its input from the garbage collector while a thread reads it. A session
 * therefore owns the buffer for its digest.
 * @typedef {{handle: Buffer, digest: Buffer}} Session
 */

/** @param {unknown} error */
const codeOf = (error) => (error instanceof pkcs11.Pkcs11Error ? error.code : undefined);

/** A Signer owns the module, so a process has only one Signer. */
class Signer {
  #module = new pkcs11.PKCS11();
  /** @type {Session[]} */ #idle = [];
  /** @type {((session: Session) => void)[]} */ #waiting = [];
  /** @type {string | undefined} */ #refusedPin;
  /** @type {Buffer} */ #key;
  /** @type {string} */ #pinFile;
  /** @type {number} */ #size;
  #closed = false;

  /**
   * The constructor blocks, so call it before the program begins to serve.
   * @param {{path: string, partition: string, label: string, pinFile: string, size: number}} options
   */
  constructor({ path, partition, label, pinFile, size }) {
    if (!(Number(process.env.UV_THREADPOOL_SIZE ?? 4) > size)) {
      throw new Error(`libuv has too few threads; set UV_THREADPOOL_SIZE=${size + 4}`);
    }
    this.#pinFile = pinFile;
    this.#size = size;
    this.#module.load(path);
    this.#module.C_Initialize({ flags: pkcs11.CKF_OS_LOCKING_OK });
    try {
      const slot = this.#module.C_GetSlotList(true)
        .find((each) => this.#module.C_GetTokenInfo(each).label.trimEnd() === partition);
      if (!slot) throw new Error(`found no partition ${partition}; run quadhsm client check`);
      this.#idle = Array.from({ length: size }, () => ({
        handle: this.#module.C_OpenSession(slot, pkcs11.CKF_SERIAL_SESSION),
        digest: Buffer.alloc(32),
      }));
      // All sessions share the login and the key's handle.
      this.#logIn(this.#idle[0]);
      this.#key = this.#findKey(this.#idle[0], label);
    } catch (error) {
      this.#module.C_Finalize();
      throw error;
    }
  }

  /**
   * @param {Session} session
   * @param {string} label
   */
  #findKey({ handle }, label) {
    this.#module.C_FindObjectsInit(handle, [
      { type: pkcs11.CKA_CLASS, value: pkcs11.CKO_PRIVATE_KEY },
      { type: pkcs11.CKA_LABEL, value: label },
    ]);
    const keys = this.#module.C_FindObjects(handle, 2);
    this.#module.C_FindObjectsFinal(handle);
    if (keys.length === 1) return keys[0];
    throw new Error(`expected one private key ${label}, found ${keys.length}`);
  }

  /**
   * Tries a wrong PIN only once, because repeated attempts would lock the client out. This method
   * blocks the event loop, because pkcs11js has no asynchronous C_Login.
   * @param {Session} session
   */
  #logIn({ handle }) {
    const pin = readFileSync(this.#pinFile, 'utf8').replace(/[\r\n]+$/, '');
    if (pin !== this.#refusedPin) {
      try {
        this.#module.C_Login(handle, pkcs11.CKU_USER, pin);
        return;
      } catch (error) {
        if (codeOf(error) === pkcs11.CKR_USER_ALREADY_LOGGED_IN) return;
        if (codeOf(error) !== pkcs11.CKR_PIN_INCORRECT) throw error;
        this.#refusedPin = pin;
      }
    }
    throw new Error(`the PIN is wrong; correct ${this.#pinFile}`);
  }

  /** @returns {Promise<Session>} */
  async #acquire() {
    return this.#idle.pop() ?? new Promise((resolve) => this.#waiting.push(resolve));
  }

  /** @param {Session} session */
  #signOnce({ handle, digest }) {
    this.#module.C_SignInit(handle, { mechanism: pkcs11.CKM_ECDSA }, this.#key);
    return this.#module.C_SignAsync(handle, digest, Buffer.alloc(132)); // enough for P-521
  }

  /**
   * Waits for an idle session, and returns r and s of an ECDSA signature with SHA-256.
   * @param {Buffer | string} message
   * @returns {Promise<Buffer>}
   */
  async sign(message) {
    if (this.#closed) throw new Error('the signer is closed');
    const digest = createHash('sha256').update(message).digest();
    const session = await this.#acquire();
    try {
      digest.copy(session.digest);
      return await this.#signOnce(session);
    } catch (error) {
      if (codeOf(error) !== pkcs11.CKR_USER_NOT_LOGGED_IN) throw error;
      this.#logIn(session);
      return await this.#signOnce(session);
    } finally {
      const next = this.#waiting.shift();
      if (next) next(session);
      else this.#idle.push(session);
    }
  }

  /** Waits for the pending signatures, and ends the sessions and the login. Call it once. */
  async close() {
    this.#closed = true;
    for (let i = 0; i < this.#size; i++) await this.#acquire();
    this.#module.C_Finalize();
    this.#module.close();
  }

  async [Symbol.asyncDispose]() {
    await this.close();
  }
}

/** @param {string} text */
function fail(text) {
  console.error(text);
  process.exitCode = 1;
}

async function main() {
  const [path, partition, label, pinFile, count] = process.argv.slice(2);
  if (process.argv.length !== 7 || !/^[1-9][0-9]*$/.test(count)) {
    throw new Error('usage: signer.js MODULE PARTITION LABEL PIN-FILE POOL-SIZE');
  }
  const size = Number(count);
  await using signer = new Signer({ path, partition, label, pinFile, size });
  /** @type {Promise<void>[]} */
  const pending = [];
  for await (const message of createInterface({ input: process.stdin, crlfDelay: Infinity })) {
    pending.push(signer.sign(message).then(
      (signature) => console.log(`${signature.toHex()} ${message}`),
      (error) => fail(`cannot sign: ${error.message}`)));
    if (pending.length >= 2 * size) await pending.shift(); // The signer's queue has no limit.
  }
}

module.exports = { Signer };
if (require.main === module) main().catch((error) => fail(error.message));
