import {
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  type KeyObject,
  randomBytes,
  webcrypto,
  X509Certificate,
} from 'node:crypto'
import { DAY_MS } from '@drover/protocol'

/** A CA as k3s stores it: its certificate followed by its chain, and its key followed by the chain's keys. */
export type CaBundle = { readonly certificates: string; readonly keys: string }

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const
/** The same validity as the CAs that k3s generates. */
const VALIDITY_YEARS = 10

const certificatesIn = (text: string): readonly string[] =>
  text.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----\n?/g) ?? []
const keysIn = (text: string): readonly string[] =>
  text.match(/-----BEGIN ([A-Z ]*PRIVATE KEY)-----[^-]+-----END \1-----\n?/g) ?? []

type Root = { readonly pem: string; readonly key: KeyObject }

/**
 * Returns the CA's root certificate and its key. Null if this host lacks that key, which means that the CA
 * was signed externally.
 */
const rootOf = ({ certificates, keys }: CaBundle): Root | null => {
  const all = keysIn(keys)
    .map((pem) => createPrivateKey(pem))
    .filter(({ asymmetricKeyDetails }) => asymmetricKeyDetails?.namedCurve === 'prime256v1')
  for (const pem of certificatesIn(certificates)) {
    const certificate = new X509Certificate(pem)
    const key = all.find((one) => certificate.checkPrivateKey(one))
    if (key !== undefined && certificate.verify(certificate.publicKey)) return { pem, key }
  }
  return null
}

type Key = {
  readonly pem: string
  readonly privateKey: webcrypto.CryptoKey
  readonly publicKey: webcrypto.CryptoKey
}

const asWebKey = async (key: KeyObject): Promise<Key> => {
  const privateDer = key.export({ type: 'pkcs8', format: 'der' })
  const publicDer = createPublicKey(key).export({ type: 'spki', format: 'der' })
  return {
    pem: key.export({ type: 'sec1', format: 'pem' }).toString(),
    privateKey: await webcrypto.subtle.importKey('pkcs8', privateDer, ALGORITHM, true, ['sign']),
    publicKey: await webcrypto.subtle.importKey('spki', publicDer, ALGORITHM, true, ['verify']),
  }
}

const newKey = (): Promise<Key> => asWebKey(generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey)

/**
 * A certificate issuer. `id` is the subject key identifier of its certificate, if Drover didn't generate the
 * key.
 */
type Signer = { readonly name: string; readonly key: Key; readonly id?: string | undefined }
type CertificateRequest = { readonly subject: string; readonly key: Key; readonly by: Signer }

const sign = async ({ subject, key, by }: CertificateRequest, now: number): Promise<string> => {
  // The library needs the reflection polyfill to be loaded first.
  await import('reflect-metadata')
  const x509 = await import('@peculiar/x509')
  const uses = x509.KeyUsageFlags.digitalSignature | x509.KeyUsageFlags.keyEncipherment
  const made = await x509.X509CertificateGenerator.create(
    {
      subject,
      issuer: by.name,
      serialNumber: `00${randomBytes(16).toString('hex')}`,
      notBefore: new Date(now - DAY_MS),
      notAfter: new Date(now + VALIDITY_YEARS * 365 * DAY_MS),
      signingAlgorithm: ALGORITHM,
      publicKey: key.publicKey,
      signingKey: by.key.privateKey,
      extensions: [
        new x509.BasicConstraintsExtension(true, undefined, true),
        new x509.KeyUsagesExtension(uses | x509.KeyUsageFlags.keyCertSign, true),
        await x509.SubjectKeyIdentifierExtension.create(key.publicKey, false, webcrypto),
        by.id === undefined
          ? await x509.AuthorityKeyIdentifierExtension.create(by.key.publicKey, false, webcrypto)
          : new x509.AuthorityKeyIdentifierExtension(by.id),
      ],
    },
    webcrypto,
  )
  return `${made.toString('pem').trim()}\n`
}

/**
 * Turns an existing root CA into a signer, reusing its certificate's key identifier. OpenSSL matches issuers
 * by that identifier, and a recomputed one could differ.
 */
const signerOf = async ({ pem, key }: Root): Promise<Signer> => {
  await import('reflect-metadata')
  const { SubjectKeyIdentifierExtension, X509Certificate: Parsed } = await import('@peculiar/x509')
  const certificate = new Parsed(pem)
  const id = certificate.getExtension(SubjectKeyIdentifierExtension)?.keyId
  return { name: certificate.subject, key: await asWebKey(key), id }
}

/**
 * Creates a new CA under a new root that is cross-signed by the old root. Clients that trust either root
 * accept certificates from both, so hosts can switch one at a time. Returns null if the old root's key isn't
 * available.
 */
export const createCrossSignedCa = async (
  old: CaBundle,
  name: string,
  now: number,
): Promise<CaBundle | null> => {
  const before = rootOf(old)
  if (before === null) return null
  const at = Math.floor(now / 1000)
  const root = await newKey()
  const ca = await newKey()
  const top = { name: `CN=${name}-root@${String(at)}`, key: root }
  const oldTop = await signerOf(before)
  return {
    certificates: [
      await sign({ subject: `CN=${name}-ca@${String(at)}`, key: ca, by: top }, now),
      // The cross-signed certificate comes first, for clients that know only the old root. Not all of them
      // try alternative chains.
      await sign({ subject: top.name, key: root, by: oldTop }, now),
      await sign({ subject: top.name, key: root, by: top }, now),
      before.pem,
    ].join(''),
    keys: ca.pem + root.pem,
  }
}
