import { serializeSchedules } from '@drover/protocol'
import { readCurrentRelease, readReleaseKey } from '../../host/read/agent-release.ts'
import type { FactReader } from './reader.ts'
import { checkStepPolicy, readHostPolicy } from '../../host/read/policy.ts'
import { readCopiesFingerprint } from '../../host/read/backup-copies.ts'
import { readLastRunTimes, readSchedules } from '../../schedule/schedule-file.ts'

export const readAgentFact: FactReader<'agent'> = async (host) => {
  const release = await readCurrentRelease(host)
  if (release === null) return null
  const denial = await checkStepPolicy(host, { kind: 'agent.update', class: 'disrupt' })
  return { release, key: await readReleaseKey(host), denied: denial?.message.slice(0, 300) ?? null }
}

export const readDeniedOptions: FactReader<'deniedOptions'> = async (host) => {
  const file = await readHostPolicy(host)
  return file.is === 'policy' ? (file.policy.deny_options ?? []) : []
}

/** An error in the backup folder mustn't keep the host from reporting its other facts. */
export const readBackupCopies: FactReader<'backupCopies'> = (host) =>
  readCopiesFingerprint(host).catch(() => 'unreadable')

/**
 * Reads the host's schedules and their last run times. A corrupt file is reported as no schedules, so that it
 * gets rewritten.
 */
export const readSchedule: FactReader<'schedule'> = async (host) => {
  const file = await readSchedules(host)
  if (file === null || file === 'damaged') return null
  const names = new Set(file.schedules.map(({ name }) => name))
  const fired = Object.entries(await readLastRunTimes(host)).filter(([name]) => names.has(name))
  return { text: serializeSchedules(file.schedules) ?? '', fired: Object.fromEntries(fired) }
}
