import { DroverError, k3sUnitOf } from '@drover/protocol'
import { lastFatalLine } from '../../core/parse/fatal-line.ts'
import { lastLogMessage } from '../../core/k3s/log-lines.ts'
import { withStartProgress } from '../../core/k3s/start-progress.ts'
import type { HostReader } from '../../host/host.ts'
import { isUnitStopped, type UnitState } from '../../host/units.ts'
import { readDatastoresOnDisk } from '../../host/read/datastore.ts'
import { readK3sStartRecord } from '../../host/read/k3s-markers.ts'
import { openStartLog } from './wait-until-up.ts'
import type { StepContext } from '../shared/step.ts'
import { poll, skipRepeatedMessages } from '../../host/poll.ts'
import { createPauseUntilReady } from './pause-until-ready.ts'

const UNIT = k3sUnitOf('server')
const POLL_INTERVAL_MS = 1_000

/**
 * A unit can still look stopped just after a start request. It has only exited if its invocation id changed
 * too.
 */
const hasExited = (unit: UnitState, before: string): boolean =>
  isUnitStopped(unit) && unit.invocation !== before

const exitError = (unit: UnitState, lines: readonly string[]): DroverError =>
  new DroverError(
    'k3s.to-etcd',
    `k3s stopped before it was up on etcd: ${lastFatalLine(lines.join('\n')) ?? (lastLogMessage(lines) || `its service is ${unit.active}`)}`,
    {
      evidence: lines.slice(-40).join('\n'),
    },
  )

/** A start fault without a code of its own is reported as a failed migration. */
const asMigrationError = (error: unknown): never => {
  if (!(error instanceof DroverError) || error.code !== 'k3s.start') throw error
  throw new DroverError('k3s.to-etcd', error.message, { evidence: error.evidence })
}

/** Derives a progress message from the log, in which k3s mentions each object that it migrates. */
const progressMessage = (lines: readonly string[]): string => {
  const moved = lines.filter((line) => line.includes('Migrating etcd key')).length
  return moved > 0 ? 'k3s is moving the objects to etcd' : withStartProgress('k3s is starting on etcd', lines)
}

/**
 * Waits until k3s is up and has migrated its objects to etcd. Throws a k3s.* error with k3s's log message as
 * soon as it exits, because systemd won't restart it.
 */
export const waitForEtcdMigration = async (
  host: HostReader,
  context: StepContext<'k3s.to-etcd'>,
): Promise<void> => {
  const { cursor, before } = (await readK3sStartRecord(host)) ?? { cursor: '', before: '' }
  const log = openStartLog(host, 'server', cursor)
  const report = skipRepeatedMessages(context.reportProgress)
  await poll(await createPauseUntilReady(host), { intervalMs: POLL_INTERVAL_MS }, async () => {
    const unit = await host.units.state(UNIT)
    if (unit.active === 'active' || context.signal.aborted) return true
    await log.poll(unit).catch(asMigrationError)
    if (hasExited(unit, before)) throw exitError(unit, log.lines)
    report(progressMessage(log.lines))
    return false
  })
  const { sqlite } = await readDatastoresOnDisk(host)
  if (sqlite) throw new DroverError('k3s.to-etcd', "k3s didn't move all objects to etcd")
}
