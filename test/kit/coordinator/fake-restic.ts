// Writes the files that the coordinator authenticates, for tests without a real restic. As a program, it is
// `restic init`. A real restic opens such a repository too, and quickly, because its key is cheap to derive.
import { createCipheriv, hash, randomBytes, scryptSync } from 'node:crypto'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import nacl from 'tweetnacl'

type ResticKey = Readonly<Record<'encrypt' | 'k' | 'r', Buffer>>
type LowLevel = { readonly crypto_onetimeauth: (...args: unknown[]) => void }

const keyOf = (bytes: Buffer): ResticKey => ({
  encrypt: bytes.subarray(0, 32),
  k: bytes.subarray(32, 48),
  r: bytes.subarray(48),
})

const MASTER_KEY = keyOf(Buffer.alloc(64, 7))

export const sealForRestic = (value: unknown, key = MASTER_KEY): Buffer => {
  const nonce = randomBytes(16)
  const ciphertext = createCipheriv('aes-256-ctr', key.encrypt, nonce).update(JSON.stringify(value))
  const mac = Buffer.alloc(16)
  const macKey = Buffer.concat([key.r, createCipheriv('aes-128-ecb', key.k, null).update(nonce)])
  const { lowlevel } = nacl as typeof nacl & { readonly lowlevel: LowLevel }
  lowlevel.crypto_onetimeauth(mac, 0, ciphertext, 0, ciphertext.length, macKey)
  return Buffer.concat([nonce, ciphertext, mac])
}

/** Returns the key file that a password opens. */
export const fakeKeyFileFor = (password: string): string => {
  const cost = { N: 2, r: 1, p: 1 }
  const salt = randomBytes(64)
  const [encrypt, k, r] = [MASTER_KEY.encrypt, MASTER_KEY.k, MASTER_KEY.r].map((one) =>
    one.toString('base64'),
  )
  const data = sealForRestic({ encrypt, mac: { k, r } }, keyOf(scryptSync(password, salt, 64, cost)))
  return JSON.stringify({
    kdf: 'scrypt',
    ...cost,
    salt: salt.toString('base64'),
    data: data.toString('base64'),
  })
}

export const fakeConfig = (): Buffer =>
  sealForRestic({ version: 2, id: randomBytes(32).toString('hex'), chunker_polynomial: '25b468838dcb75' })

if (import.meta.main) {
  const keyFile = fakeKeyFileFor(readFileSync(0, 'utf8'))
  mkdirSync('keys')
  writeFileSync('config', fakeConfig())
  writeFileSync(`keys/${hash('sha256', keyFile)}`, keyFile)
}
