import { createHash, X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import { hostname } from 'node:os'
import { writeFileDurably } from '@drover/protocol/node'
import type { CoordinatorDetails } from '../../store/postgres/coordinators.ts'
import { createTlsCertificate, type DataDir, readKeys, type Settings } from '../../system/data-dir.ts'

export type Machine = {
  readonly settings: Settings
  readonly version: string
  readonly addresses: readonly string[]
}

/** A coordinator is known by its URLs, so a reinstalled machine or a new container takes its old place. */
export const coordinatorIdOf = ({ advertise }: Pick<Settings, 'advertise'>): string =>
  createHash('sha256').update(advertise.toSorted().join(' ')).digest('hex').slice(0, 8)

export const detailsOf = (
  { settings, version, addresses }: Machine,
  isActive: boolean,
): CoordinatorDetails => ({
  name: hostname(),
  version,
  urls: settings.advertise,
  addresses: [...addresses],
  port: settings.listen.port,
  isActive,
  pendingFiles: 0,
  problem: null,
})

const isCertified = (certificate: X509Certificate, url: string): boolean => {
  const name = new URL(url).hostname.replaceAll(/[[\]]/g, '')
  return (isIP(name) === 0 ? certificate.checkHost(name) : certificate.checkIP(name)) !== undefined
}

/** Issues the shared certificate again if it lacks one of these URLs. Its key, and so its pin, stay the same. */
export const certifyUrls = async (home: DataDir, urls: readonly string[]): Promise<void> => {
  const { tlsKey, tlsCertificate } = await readKeys(home)
  const certificate = new X509Certificate(tlsCertificate)
  if (urls.every((url) => isCertified(certificate, url))) return
  const { certificatePem } = await createTlsCertificate({ advertise: [...urls] }, tlsKey)
  writeFileDurably(home.tlsCertificate, certificatePem)
}
