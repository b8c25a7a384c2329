import { shellQuote } from '@drover/protocol'
import type { K3sFlagValues } from './effective-settings.ts'

const K3S_DEFAULT_RETENTION = '5'
const MAX_KEEP = 1000
const ADDRESSING: Readonly<Record<string, string>> = { dns: 'virtual', path: 'path' }

const valueOf = (flags: K3sFlagValues, flag: string): string | undefined =>
  flags[`etcd-${flag}`]?.join() || undefined

const endpointOf = (flags: K3sFlagValues): string | undefined => {
  const host = valueOf(flags, 's3-endpoint')
  if (host === undefined || host === 's3.amazonaws.com') return undefined
  return `${valueOf(flags, 's3-insecure') === 'true' ? 'http' : 'https'}://${host.replace(/^https?:\/\//, '')}`
}

/** k3s keeps all snapshots if its retention is 0. */
const keepLastOf = (flags: K3sFlagValues): string => {
  const keep = Number(
    valueOf(flags, 's3-retention') ?? valueOf(flags, 'snapshot-retention') ?? K3S_DEFAULT_RETENTION,
  )
  return String(keep >= 1 ? Math.min(keep, MAX_KEEP) : MAX_KEEP)
}

/**
 * Translates k3s's `etcd-s3-*` flags into the URL and options of a backup target, quoted for a shell. Returns
 * null if the flags name no bucket, as with `etcd-s3-config-secret`.
 */
export const s3TargetFromFlags = (flags: K3sFlagValues): string | null => {
  const bucket = valueOf(flags, 's3-bucket')
  if (bucket === undefined) return null
  const folders = (valueOf(flags, 's3-folder') ?? '').split('/').filter((name) => name !== '')
  const options = Object.entries({
    endpoint: endpointOf(flags),
    region: valueOf(flags, 's3-region'),
    addressing: ADDRESSING[valueOf(flags, 's3-bucket-lookup-type') ?? ''],
    'ca-file': valueOf(flags, 's3-endpoint-ca'),
    'keep-last': keepLastOf(flags),
  }).flatMap(([name, value]) => (value === undefined ? [] : [`--${name} ${shellQuote(value)}`]))
  return [shellQuote(`s3://${[bucket, ...folders].join('/')}`), ...options].join(' ')
}
