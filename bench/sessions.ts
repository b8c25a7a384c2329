import type { ChildProcess } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { SESSION_TIMES } from '@drover/protocol/wire'
import { HUB_POLICY } from '../packages/coordinator/src/hub/index.ts'
import { busyOf, end, memoryOf, pidOf, shareOfCore } from './process-figures.ts'
import { megabytes, type Row } from './row.ts'
import type { FromHosts, Place, ToHosts } from './sessions/messages.ts'
import { heard, startPart } from './sessions/parts.ts'

const HOSTS = 1_000
/**
 * The hub treats a host as idle, and reads its messages in batches, once nothing has been sent to it for
 * `HUB_POLICY.times.quiet`.
 */
const SETTLE_MS = HUB_POLICY.times.quiet + 15_000
const MINUTE_MS = 60_000
const FACTS_EVERY_MS = 30_000

/**
 * Measures a full coordinator with 1,000 hosts over TLS on loopback: enrolment time, memory per session and
 * idle CPU use.
 */
export const measureSessions = async (): Promise<readonly Row[]> => {
  const root = mkdtempSync(join(tmpdir(), 'drover-bench-'))
  const coordinator = startPart('coordinator', [root, String(HOSTS)])
  const place = await heard<Place>(coordinator)
  const hosts = startPart('hosts', [String(HOSTS)])
  try {
    await heard<FromHosts>(hosts)
    return await measure({ coordinator: pidOf(coordinator), hosts, place })
  } finally {
    await end(hosts)
    await end(coordinator)
    rmSync(root, { recursive: true, force: true })
  }
}

type Parts = { readonly coordinator: number; readonly hosts: ChildProcess; readonly place: Place }

const measure = async ({ coordinator, hosts, place }: Parts): Promise<readonly Row[]> => {
  const tell = (message: ToHosts): void => void hosts.send(message)
  const before = { busy: busyOf(coordinator), memory: memoryOf(coordinator) }
  const open = heard<FromHosts>(hosts)
  tell({ do: 'enrol', place })
  const opened = await open
  if (opened.is !== 'open') throw new Error('the hosts did not enrol')
  const enrolling = busyOf(coordinator) - before.busy
  await wait(SETTLE_MS)
  const { resident } = memoryOf(coordinator)
  const heartbeats = await shareOfCore(coordinator, MINUTE_MS)
  tell({ do: 'facts', everyMs: FACTS_EVERY_MS })
  const all = await shareOfCore(coordinator, MINUTE_MS)
  const each = ((resident - before.memory.resident) * 1000) / HOSTS
  const beat = `${String(SESSION_TIMES.heartbeat / 1000)} s`
  return [
    {
      name: `${String(HOSTS)} hosts enrolled, coordinator's processor time`,
      value: `${(opened.ms / 1000).toFixed(1)} s, ${(enrolling / 1000).toFixed(1)} s`,
    },
    { name: 'attempts of theirs that had to be repeated', value: String(opened.lost) },
    {
      name: `memory of the coordinator with ${String(HOSTS)} sessions, without`,
      value: `${megabytes(resident)}, ${megabytes(before.memory.resident)}`,
    },
    { name: 'memory of a session', value: `${each.toFixed(0)} kB` },
    {
      name: `coordinator with ${String(HOSTS)} sessions, heartbeats every ${beat}`,
      value: heartbeats,
      limit: '<= 5 %',
    },
    { name: `the same and facts every ${String(FACTS_EVERY_MS / 1000)} s`, value: all },
  ]
}
