import 'reflect-metadata'
import { KeyObject, webcrypto } from 'node:crypto'
import * as x509 from '@peculiar/x509'

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' }
const DAY_MS = 86_400_000

/** A certificate chain and its key, as PEM. */
export type IssuedCertificate = { readonly cert: string; readonly key: string }

/** A certificate authority that lives in memory. `days` is the validity relative to now. */
export type TestCa = {
  readonly pem: string
  readonly issue: (name: string, days?: readonly [from: number, to: number]) => Promise<IssuedCertificate>
}

const newKeys = (): Promise<webcrypto.CryptoKeyPair> =>
  webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify'])
const validity = ([from, to]: readonly [number, number]) => ({
  notBefore: new Date(Date.now() + from * DAY_MS),
  notAfter: new Date(Date.now() + to * DAY_MS),
  signingAlgorithm: ALGORITHM,
})

export const createTestCa = async (): Promise<TestCa> => {
  const keys = await newKeys()
  const extensions = [new x509.BasicConstraintsExtension(true, undefined, true)]
  const ca = await x509.X509CertificateGenerator.createSelfSigned(
    { name: 'CN=Test CA', keys, extensions, ...validity([-400, 400]) },
    webcrypto,
  )
  const pem = `${ca.toString('pem')}\n`
  const issue: TestCa['issue'] = async (name, days = [-1, 89]) => {
    const { publicKey, privateKey } = await newKeys()
    const leaf = await x509.X509CertificateGenerator.create(
      {
        subject: `CN=${name}`,
        issuer: ca.subject,
        publicKey,
        signingKey: keys.privateKey,
        extensions: [new x509.SubjectAlternativeNameExtension([{ type: 'dns', value: name }])],
        ...validity(days),
      },
      webcrypto,
    )
    const key = KeyObject.from(privateKey).export({ type: 'pkcs8', format: 'pem' }).toString()
    return { cert: `${leaf.toString('pem')}\n${pem}`, key }
  }
  return { pem, issue }
}
