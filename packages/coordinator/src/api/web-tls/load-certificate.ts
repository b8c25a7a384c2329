import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import { createSecureContext } from 'node:tls'
import type { Time } from '@drover/protocol'
import { formatUtcDate } from '@drover/protocol/summary'
import { readPemFile } from './read-pem-file.ts'
import type { WebTlsSettings } from './settings.ts'
import { WebTlsError } from './web-tls-error.ts'

/** A certificate chain and its key as PEM, checked against each other and the URL. */
export type WebCertificate = {
  readonly cert: string
  readonly key: string
  readonly validFrom: Time
  readonly expiresAt: Time
}

const CERTIFICATES = /-----BEGIN CERTIFICATE-----[^-]*(?:-----END CERTIFICATE-----)?/g

const parseChain = (path: string, pem: string): readonly [X509Certificate, ...X509Certificate[]] => {
  try {
    const [first = '', ...others] = pem.match(CERTIFICATES) ?? []
    return [new X509Certificate(first), ...others.map((one) => new X509Certificate(one))]
  } catch {
    throw new WebTlsError(
      `${path} has no certificate in PEM format, or a damaged one`,
      'use the file that starts with BEGIN CERTIFICATE, often fullchain.pem; openssl x509 -inform der converts a binary one',
    )
  }
}

const parseKey = (path: string, pem: string): KeyObject => {
  if (/^(?:-----BEGIN |Proc-Type: 4,)ENCRYPTED/m.test(pem))
    throw new WebTlsError(
      `the key in ${path} has a passphrase`,
      'write a copy without one, with openssl pkey',
    )
  try {
    return createPrivateKey(pem)
  } catch {
    throw new WebTlsError(
      `${path} has no private key in PEM format, or a damaged one`,
      "use the certificate's key file, often privkey.pem",
    )
  }
}

const checkKey = (files: WebTlsSettings, chain: readonly X509Certificate[], key: KeyObject): void => {
  const at = chain.findIndex((one) => one.checkPrivateKey(key))
  if (at > 0)
    throw new WebTlsError(
      `the certificates in ${files.cert} are in the wrong order`,
      "put the server's certificate first, and its issuers after it",
    )
  if (at < 0)
    throw new WebTlsError(
      `the key in ${files.key} doesn't belong to the certificate in ${files.cert}`,
      'use the key that the certificate was issued for',
    )
}

const checkName = ({ url, cert }: WebTlsSettings, leaf: X509Certificate): void => {
  const host = new URL(url).hostname.replaceAll(/[[\]]/g, '')
  // Browsers ignore the subject's common name.
  if ((isIP(host) === 0 ? leaf.checkHost(host, { subject: 'never' }) : leaf.checkIP(host)) !== undefined)
    return
  throw new WebTlsError(
    `the certificate in ${cert} isn't for ${host}: its subject alternative names are ${leaf.subjectAltName?.slice(0, 200) ?? 'missing'}`,
    `get a certificate for ${host}, or use one of its names in --url`,
  )
}

const checkDates = (path: string, { validFromDate, validToDate }: X509Certificate, now: Time) => {
  const validFrom = validFromDate.getTime()
  const expiresAt = validToDate.getTime()
  if (expiresAt <= now)
    throw new WebTlsError(`the certificate in ${path} expired on ${formatUtcDate(expiresAt)}`, 'renew it')
  if (now < validFrom)
    throw new WebTlsError(
      `the certificate in ${path} isn't valid before ${validFromDate.toISOString()}`,
      "wait until then, or correct this machine's clock",
    )
  return { validFrom, expiresAt }
}

/** Reads the operator's certificate and key. Throws a `WebTlsError` if browsers would refuse them. */
export const loadWebCertificate = async (settings: WebTlsSettings, now: Time): Promise<WebCertificate> => {
  const chain = parseChain(settings.cert, await readPemFile(settings.cert))
  const key = await readPemFile(settings.key)
  checkKey(settings, chain, parseKey(settings.key, key))
  checkName(settings, chain[0])
  const loaded = { cert: chain.join(''), key, ...checkDates(settings.cert, chain[0], now) }
  try {
    createSecureContext(loaded)
  } catch (error) {
    throw new WebTlsError(
      `OpenSSL refuses the certificate in ${settings.cert} (${(error as Error).message})`,
      'get one with an ECDSA key, or an RSA key of at least 2048 bits',
    )
  }
  return loaded
}
