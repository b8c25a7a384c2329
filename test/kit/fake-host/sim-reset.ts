import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { K3S } from '@drover/protocol'
import type { UnitState } from '@drover/agent'
import { K3S_SAYS, noSnapshot, noToken } from '../etcd-model/k3s-says.ts'
import { NO_UNIT } from './no-unit.ts'
import { makeMember } from './sim-etcd.ts'
import { type SimUnit, type SimWorld, unitOf } from './world.ts'

const DB = `${K3S.data}/server/db`

/** True for the transient unit in which k3s restores a snapshot into a single-member cluster. */
export const isReset = (name: string): boolean => name.startsWith('drover-k3s-reset-')

const say = (unit: SimUnit, level: string, text: string): void =>
  void unit.log.push(`time="t" level=${level} msg="${text}"`)

/** Starts `k3s server --cluster-reset`. The restored data appears when the unit is next polled. */
export const beginReset = (world: SimWorld, unit: string, command: readonly string[]): void => {
  delete world.units[unit]
  world.ledger.push('reset')
  Object.assign(unitOf(world, unit), {
    active: 'active',
    read: command.find((word) => word.startsWith('--cluster-reset-restore-path='))?.split('=')[1] ?? '',
  })
  say(unitOf(world, unit), 'info', K3S_SAYS.resets)
}

const fill = (root: string, world: SimWorld, snapshot: string): void => {
  rmSync(`${root}${DB}/etcd`, { recursive: true, force: true })
  makeMember(root, world, readFileSync(`${root}${K3S.dropIn}`, 'utf8'))
  mkdirSync(`${root}${DB}/etcd/member/wal`, { recursive: true })
  writeFileSync(`${root}${DB}/etcd/member/restored`, readFileSync(`${root}${snapshot}`))
  writeFileSync(`${root}${DB}/reset-flag`, '')
}

const shownState = ({ active, exited }: SimUnit): UnitState => ({
  ...NO_UNIT,
  load: 'loaded',
  active,
  sub: exited === true ? 'exited' : 'running',
})

const OWN_TOKEN = `${K3S.data}/server/token`

const faultOf = (root: string, snapshot: string): string | null => {
  if (!existsSync(`${root}${OWN_TOKEN}`)) return noToken(OWN_TOKEN)
  return existsSync(`${root}${snapshot}`) ? null : noSnapshot(snapshot)
}

/** Ends the reset. It fails if the token or snapshot is missing, or if a fault was injected. */
const pass = (root: string, world: SimWorld, unit: SimUnit): void => {
  const snapshot = unit.read ?? ''
  const fault = faultOf(root, snapshot) ?? world.resetFault
  unit.exited = fault === null
  if (fault === null) fill(root, world, snapshot)
  else unit.active = 'failed'
  if (fault !== null) say(unit, 'fatal', fault)
}

/** Returns the reset unit's state. The unit has finished by the next poll. */
export const simReset = (root: string, world: SimWorld, name: string): UnitState => {
  const unit = world.units[name]
  if (unit === undefined) return NO_UNIT
  const shown = shownState(unit)
  if (unit.active === 'active' && unit.exited !== true) pass(root, world, unit)
  return shown
}
