import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { K3S_LAYOUT } from '@drover/protocol'
import type { UnitState } from '@drover/agent'
import { K3S_ETCD_LOG, missingSnapshotMessage, missingTokenMessage } from '../etcd-model/k3s-log-messages.ts'
import { k3sLogLine } from '../host-model/k3s.ts'
import { UNKNOWN_UNIT_STATE } from '../host-model/systemd.ts'
import { initSimEtcd } from './sim-etcd.ts'
import { type SimUnit, type FakeHostState, ensureSimUnit } from './host-state.ts'

const DB = `${K3S_LAYOUT.data}/server/db`

/** True for a transient unit in which k3s makes a single-member cluster of a snapshot, or of its own data. */
export const isClusterResetUnit = (name: string): boolean => /^drover-k3s-(?:reset|replay)-/.test(name)

/** Starts `k3s server --cluster-reset`. The restored data appears when the unit is next polled. */
export const beginClusterReset = (state: FakeHostState, unit: string, command: readonly string[]): void => {
  delete state.units[unit]
  state.ledger.push('reset')
  Object.assign(ensureSimUnit(state, unit), {
    active: 'active',
    read: command.find((word) => word.startsWith('--cluster-reset-restore-path='))?.split('=')[1] ?? '',
  })
  ensureSimUnit(state, unit).log.push(k3sLogLine('info', K3S_ETCD_LOG.resets))
}

const restoreData = (root: string, state: FakeHostState, snapshot: string): void => {
  rmSync(`${root}${DB}/etcd`, { recursive: true, force: true })
  initSimEtcd(root, state, readFileSync(`${root}${K3S_LAYOUT.dropIn}`, 'utf8'))
  mkdirSync(`${root}${DB}/etcd/member/wal`, { recursive: true })
  writeFileSync(`${root}${DB}/etcd/member/restored`, readFileSync(`${root}${snapshot}`))
  writeFileSync(`${root}${DB}/reset-flag`, '')
}

/** Without a snapshot, the member's log is applied, which here appends its bytes to the database. */
const replayLog = (root: string): void => {
  const member = `${root}${DB}/etcd/member`
  for (const name of readdirSync(`${member}/wal`))
    appendFileSync(`${member}/snap/db`, readFileSync(`${member}/wal/${name}`))
  writeFileSync(`${root}${DB}/reset-flag`, '')
}

const toUnitState = ({ active, exited }: SimUnit): UnitState => ({
  ...UNKNOWN_UNIT_STATE,
  load: 'loaded',
  active,
  sub: exited === true ? 'exited' : 'running',
})

const OWN_TOKEN = `${K3S_LAYOUT.data}/server/token`

const faultOf = (root: string, snapshot: string): string | null => {
  if (!existsSync(`${root}${OWN_TOKEN}`)) return missingTokenMessage(OWN_TOKEN)
  return existsSync(`${root}${snapshot}`) ? null : missingSnapshotMessage(snapshot)
}

/** Ends the reset. It fails if the token or snapshot is missing, or if a fault was injected. */
const finishReset = (root: string, state: FakeHostState, unit: SimUnit): void => {
  const snapshot = unit.read ?? ''
  const fault = faultOf(root, snapshot) ?? state.resetFault
  unit.exited = fault === null
  if (fault !== null) {
    unit.active = 'failed'
    unit.log.push(k3sLogLine('fatal', fault))
  } else if (snapshot === '') replayLog(root)
  else restoreData(root, state, snapshot)
}

/** Returns the reset unit's state. The unit has finished by the next poll. */
export const pollClusterResetUnit = (root: string, state: FakeHostState, name: string): UnitState => {
  const unit = state.units[name]
  if (unit === undefined) return UNKNOWN_UNIT_STATE
  const unitState = toUnitState(unit)
  if (unit.active === 'active' && unit.exited !== true) finishReset(root, state, unit)
  return unitState
}
