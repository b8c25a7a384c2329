import { DroverError, unitOf } from '@drover/protocol'
import { lastFatalLine } from '../../core/parse/fatal-line.ts'
import { lastSaid } from '../../core/k3s/start-faults.ts'
import { withProgress } from '../../core/k3s/start-progress.ts'
import type { HostReader } from '../../host/host.ts'
import { isStopped, type UnitState } from '../../host/units.ts'
import { readDatastore } from '../../host/read/datastore.ts'
import { readStarted } from '../../host/read/k3s-marks.ts'
import { openStartLog } from './await-active.ts'
import type { StepContext } from '../step.ts'

const UNIT = unitOf('server')
const POLL = 300

/**
 * A unit can still look stopped just after a start request. It has only exited if its invocation id changed
 * too.
 */
const hasEnded = (unit: UnitState, before: string): boolean => isStopped(unit) && unit.invocation !== before

const ended = (unit: UnitState, lines: readonly string[]): DroverError =>
  new DroverError(
    'k3s.to-etcd',
    `k3s stopped before it was up on etcd: ${lastFatalLine(lines.join('\n')) ?? (lastSaid(lines) || `its service is ${unit.active}`)}`,
    {
      evidence: lines.slice(-40).join('\n'),
    },
  )

/** Derives a progress message from the log, in which k3s mentions each object that it migrates. */
const told = (lines: readonly string[]): string => {
  const moved = lines.filter((line) => line.includes('Migrating etcd key')).length
  return moved > 0 ? 'k3s is moving the objects to etcd' : withProgress('k3s is starting on etcd', lines)
}

/**
 * Waits until k3s is up and has migrated its objects to etcd. Throws a k3s.* error with k3s's log message as
 * soon as it exits, because systemd won't restart it.
 */
export const awaitMigrated = async (host: HostReader, context: StepContext<'k3s.to-etcd'>): Promise<void> => {
  const { cursor, before } = (await readStarted(host)) ?? { cursor: '', before: '' }
  const log = openStartLog(host, UNIT, cursor)
  for (let said = ''; ; await host.pause(POLL)) {
    const unit = await host.units.state(UNIT)
    if (unit.active === 'active' || context.signal.aborted) break
    await log.look(unit)
    if (hasEnded(unit, before)) throw ended(unit, log.lines)
    if (told(log.lines) !== said) context.say(told(log.lines))
    said = told(log.lines)
  }
  const { sqlite } = await readDatastore(host)
  if (sqlite) throw new DroverError('k3s.to-etcd', "k3s didn't move all objects to etcd")
}
