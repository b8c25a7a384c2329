import { existsSync } from 'node:fs'
import { hostname } from 'node:os'
import { getCACertificates, setDefaultCACertificates } from 'node:tls'
import { once } from '../../base/once.ts'

/** The folder for an administrator's CAs and the command that activates them: Debian, RHEL and SUSE. */
const CA_STORES = [
  ['/usr/local/share/ca-certificates', 'update-ca-certificates'],
  ['/etc/pki/ca-trust/source/anchors', 'update-ca-trust'],
  ['/etc/pki/trust/anchors', 'update-ca-certificates'],
] as const

const UNKNOWN_CA = /^UNABLE_TO_(?:VERIFY_LEAF|GET_ISSUER)|SELF_SIGNED_CERT/

/**
 * Adds the system's CAs to Node's own. Call it before a connection that verifies a certificate. Unlike
 * NODE_USE_SYSTEM_CA, this needs no launcher, and costs nothing in the many processes that only check a pin.
 */
export const trustSystemCas = once(() =>
  setDefaultCACertificates([...new Set([...getCACertificates(), ...getCACertificates('system')])]),
)

const howToAddCa = (): string => {
  const store = CA_STORES.find(([folder]) => existsSync(folder))
  return store === undefined
    ? 'set NODE_EXTRA_CA_CERTS to its PEM file there'
    : `run \`sudo cp CA.crt ${store[0]}/ && sudo ${store[1]}\` there`
}

/** Adds the remedy to an error about an unknown CA, and returns any other error as it is. */
export const explainUnknownCa = (error: NodeJS.ErrnoException): Error => {
  const { code = '' } = error
  if (!UNKNOWN_CA.test(code)) return error
  const message = `its certificate is from a CA that ${hostname()} doesn't trust (${error.message.split(';')[0] ?? code}). To add that CA, ${howToAddCa()}, and restart the coordinator if it runs there`
  return Object.assign(new Error(message, { cause: error }), { code })
}
