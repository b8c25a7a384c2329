import {
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  webcrypto,
  X509Certificate,
} from 'node:crypto'
import { isIP } from 'node:net'
import { DAY_MS } from '@drover/protocol'
import { certificatePin } from '@drover/protocol/node'

/**
 * The names to certify. `keyPem` reuses an existing key, otherwise a new one is generated. `now` is Unix time
 * in ms.
 */
export type CertificateRequest = { names: readonly string[]; keyPem?: string; now?: number }

/** A PEM certificate, its PKCS#8 key, and the pin that join commands contain. */
export type Certificate = { keyPem: string; certificatePem: string; pin: string }

const YEARS = 10

/**
 * Creates a self-signed ECDSA P-256 certificate for host names and addresses, valid from yesterday for ten
 * years. Renewing it with the same key keeps the pin, so agents are unaffected.
 */
export const makeCertificate = async (request: CertificateRequest): Promise<Certificate> => {
  const now = request.now ?? Date.now()
  const keyPem = request.keyPem ?? newKeyPem()
  // The x509 library needs the reflection polyfill to be loaded first.
  await import('reflect-metadata')
  const x509 = await import('@peculiar/x509')
  const made = await x509.X509CertificateGenerator.createSelfSigned(
    {
      name: 'CN=drover-coordinator',
      serialNumber: serialNumber(),
      notBefore: new Date(now - DAY_MS),
      notAfter: new Date(now + YEARS * 365 * DAY_MS),
      signingAlgorithm: { name: 'ECDSA', hash: 'SHA-256' },
      keys: await webKeys(keyPem),
      extensions: [
        new x509.BasicConstraintsExtension(false, undefined, true),
        new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
        new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth]),
        new x509.SubjectAlternativeNameExtension(
          request.names.map((name) => ({
            type: isIP(name) === 0 ? ('dns' as const) : ('ip' as const),
            value: name,
          })),
        ),
      ],
    },
    webcrypto,
  )
  const certificatePem = `${made.toString('pem').trim()}\n`
  return { keyPem, certificatePem, pin: publicKeyPinOf(certificatePem) }
}

/** Returns a certificate's pin in curl's format: `sha256//` and the base64 SHA-256 of its public key info. */
export const publicKeyPinOf = (certificatePem: string): string =>
  certificatePin(new X509Certificate(certificatePem))

const newKeyPem = (): string =>
  generateKeyPairSync('ec', { namedCurve: 'P-256' })
    .privateKey.export({ type: 'pkcs8', format: 'pem' })
    .toString()

/** Returns 16 random bytes in hex, with the top bit cleared so that the number is positive. */
const serialNumber = (): string => {
  const bytes = webcrypto.getRandomValues(new Uint8Array(16))
  bytes[0] = ((bytes[0] ?? 0) & 0x7f) | 0x40
  return bytes.toHex()
}

const webKeys = async (keyPem: string): Promise<webcrypto.CryptoKeyPair> => {
  const { subtle } = webcrypto
  const algorithm = { name: 'ECDSA', namedCurve: 'P-256' }
  const privateDer = createPrivateKey(keyPem).export({ type: 'pkcs8', format: 'der' })
  const publicDer = createPublicKey(keyPem).export({ type: 'spki', format: 'der' })
  return {
    privateKey: await subtle.importKey('pkcs8', privateDer, algorithm, true, ['sign']),
    publicKey: await subtle.importKey('spki', publicDer, algorithm, true, ['verify']),
  }
}
