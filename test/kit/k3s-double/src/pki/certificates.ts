import 'reflect-metadata'
import { createHash, randomBytes } from 'node:crypto'
import {
  AuthorityKeyIdentifierExtension,
  BasicConstraintsExtension,
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  KeyUsageFlags,
  KeyUsagesExtension,
  Pkcs10CertificateRequest,
  SubjectAlternativeNameExtension,
  SubjectKeyIdentifierExtension,
  X509Certificate,
  X509CertificateGenerator,
} from '@peculiar/x509'
import { isIP } from 'node:net'
import { KEY_ALGORITHM, type Key, newKey, readKey } from './keys.ts'

/**
 * A certificate authority: its certificate as PEM and its signing key. `subject` and `keyId` are cached
 * because every leaf certificate needs them and parsing is slow.
 */
export type Authority = {
  readonly certificate: string
  readonly key: Key
  readonly subject: string
  readonly keyId: string
}

/** A leaf certificate to be made. */
export type LeafCertificateRequest = {
  readonly commonName: string
  readonly organization?: string
  readonly use: 'client' | 'server' | 'both'
  /** DNS names and addresses. */
  readonly names?: readonly string[]
}

const USES = {
  client: [ExtendedKeyUsage.clientAuth],
  server: [ExtendedKeyUsage.serverAuth],
  both: [ExtendedKeyUsage.serverAuth, ExtendedKeyUsage.clientAuth],
} as const

const DAY_MS = 86_400_000
const serial = (): string => `00${randomBytes(8).toString('hex')}`
const pem = (certificate: X509Certificate): string => `${certificate.toString('pem').trimEnd()}\n`
const hourAgo = (): Date => new Date(Date.now() - 3_600_000)

/** Creates a self-signed CA named `<prefix>@<unix seconds>` that is valid for ten years. */
export async function newAuthority(prefix: string): Promise<Authority> {
  const key = await newKey()
  const subject = `CN=${prefix}@${Math.floor(Date.now() / 1000)}`
  // Any value will do as the key ID, but leaves must copy it from the CA rather than compute it: OpenSSL
  // looks up the issuer by that ID, and Go derives it with an unusual hash.
  const keyId = createHash('sha256').update(key.pem).digest('hex').slice(0, 40)
  const certificate = await X509CertificateGenerator.createSelfSigned({
    name: subject,
    serialNumber: serial(),
    notBefore: hourAgo(),
    notAfter: new Date(Date.now() + 3650 * DAY_MS),
    signingAlgorithm: KEY_ALGORITHM,
    keys: { privateKey: key.signing, publicKey: key.publicKey },
    extensions: [
      new KeyUsagesExtension(
        KeyUsageFlags.digitalSignature | KeyUsageFlags.keyEncipherment | KeyUsageFlags.keyCertSign,
        true,
      ),
      new BasicConstraintsExtension(true, undefined, true),
      new SubjectKeyIdentifierExtension(keyId),
    ],
  })
  return { certificate: pem(certificate), key, subject, keyId }
}

/** Loads a CA from its certificate and key PEMs. */
export async function readAuthority(certificate: string, keyPem: string): Promise<Authority> {
  const parsed = new X509Certificate(certificate)
  const keyId = parsed.getExtension(SubjectKeyIdentifierExtension)?.keyId ?? ''
  return { certificate, key: await readKey(keyPem), subject: parsed.subject, keyId }
}

/** Signs a leaf certificate that is valid for a year. As in k3s, the PEM contains the leaf followed by the CA. */
export async function signLeaf(
  authority: Authority,
  leaf: LeafCertificateRequest,
  key: Key,
): Promise<string> {
  const organization = leaf.organization === undefined ? '' : `,O=${leaf.organization}`
  const names = (leaf.names ?? []).map((value) => ({
    type: isIP(value) === 0 ? ('dns' as const) : ('ip' as const),
    value,
  }))
  const certificate = await X509CertificateGenerator.create({
    subject: `CN=${leaf.commonName}${organization}`,
    issuer: authority.subject,
    serialNumber: serial(),
    notBefore: hourAgo(),
    notAfter: new Date(Date.now() + 365 * DAY_MS),
    signingAlgorithm: KEY_ALGORITHM,
    publicKey: key.publicKey,
    signingKey: authority.key.signing,
    extensions: [
      new KeyUsagesExtension(KeyUsageFlags.digitalSignature | KeyUsageFlags.keyEncipherment, true),
      new ExtendedKeyUsageExtension([...USES[leaf.use]]),
      new AuthorityKeyIdentifierExtension(authority.keyId),
      ...(names.length === 0 ? [] : [new SubjectAlternativeNameExtension(names)]),
    ],
  })
  return pem(certificate) + authority.certificate
}

/** Signs a PEM certificate request for a client. As in Kubernetes, the result has no chain. */
export async function signRequest(authority: Authority, request: string, seconds: number): Promise<string> {
  const { subjectName, publicKey } = new Pkcs10CertificateRequest(request)
  return pem(
    await X509CertificateGenerator.create({
      subject: subjectName,
      issuer: authority.subject,
      serialNumber: serial(),
      notBefore: hourAgo(),
      notAfter: new Date(Date.now() + seconds * 1000),
      signingAlgorithm: KEY_ALGORITHM,
      publicKey,
      signingKey: authority.key.signing,
      extensions: [
        new ExtendedKeyUsageExtension([...USES.client]),
        new AuthorityKeyIdentifierExtension(authority.keyId),
      ],
    }),
  )
}
