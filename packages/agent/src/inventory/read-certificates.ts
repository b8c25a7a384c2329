import { X509Certificate } from 'node:crypto'
import { connect } from 'node:tls'
import { API_PORT, type HostCertificates, k3sUnitOf, type Role, TIME_LIMITS_MS } from '@drover/protocol'
import { CERTIFICATE_FILES } from '../core/k3s/certificates.ts'
import type { CollectorContext } from './collector.ts'
import { readText } from './read-files.ts'
import { unitFileOf } from '../host/read/k3s-markers.ts'

/**
 * Returns the TLS certificate served on a local port, or null. k3s renews it separately from its files, so
 * only the port shows which one is in use. It isn't verified, because no data is sent and an expired
 * certificate must still be reported.
 */
const fetchServedCertificate = (port: number): Promise<X509Certificate | null> =>
  new Promise((resolve) => {
    const socket = connect({ host: '127.0.0.1', port, rejectUnauthorized: false })
    const end = (certificate: X509Certificate | null): void => {
      socket.destroy()
      resolve(certificate)
    }
    socket.setTimeout(TIME_LIMITS_MS.response, () => end(null))
    socket.on('error', () => end(null))
    socket.on('close', () => end(null))
    socket.on('secureConnect', () => end(socket.getPeerX509Certificate() ?? null))
  })

/**
 * Determines the k3s role from the systemd units rather than the certificate files, because a former server
 * still has stale ones.
 */
const roleOf = async ({ host }: CollectorContext): Promise<Role | null> => {
  const [isServer, isAgent] = await Promise.all(
    (['server', 'agent'] as const).map((role) => host.files.has(unitFileOf(role))),
  )
  if (isServer === true && isAgent === true)
    return (await host.units.state(k3sUnitOf('agent'))).active === 'active' ? 'agent' : 'server'
  if (isServer === true) return 'server'
  return isAgent === true ? 'agent' : null
}

/** Parses the first certificate in a file. In a CA chain, that is the signing CA. */
const parseFirstCertificate = (text: string | null): X509Certificate | null => {
  try {
    return text === null ? null : new X509Certificate(text)
  } catch {
    return null // k3s may be in the middle of writing the file.
  }
}

const expiryOf = (certificate: X509Certificate | null): number | null =>
  certificate?.validToDate.getTime() ?? null

const readExpiries = async (data: string, files: readonly string[]): Promise<Record<string, number>> => {
  const read = await Promise.all(
    files.map(
      async (file) => [file, expiryOf(parseFirstCertificate(await readText(`${data}/${file}`)))] as const,
    ),
  )
  return Object.fromEntries(read.filter((pair): pair is [string, number] => pair[1] !== null))
}

/**
 * Returns the expiry of the certificate served on the API port, and whether it was signed by a CA other than
 * the current one.
 */
const readServedExpiry = async (
  data: string,
  port: number,
): Promise<Pick<HostCertificates, 'served' | 'isOfOtherCa'>> => {
  const served = await fetchServedCertificate(port)
  const ca = parseFirstCertificate(await readText(`${data}/server/tls/server-ca.crt`))
  const isOther = served !== null && ca !== null && !served.verify(ca.publicKey)
  return { served: expiryOf(served), ...(isOther ? { isOfOtherCa: true } : {}) }
}

/** Reads the expiry times of the certificates that this host's k3s uses. */
export const readK3sCertificates = async (
  tools: CollectorContext,
  port = API_PORT,
): Promise<HostCertificates> => {
  const role = await roleOf(tools)
  if (role === null) return { leaves: {}, authorities: {}, served: null }
  const files = CERTIFICATE_FILES[role]
  return {
    leaves: await readExpiries(tools.data, files.leaves),
    authorities: await readExpiries(tools.data, files.authorities),
    ...(role === 'server' ? await readServedExpiry(tools.data, port) : { served: null }),
  }
}
