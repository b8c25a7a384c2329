import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { FALLBACK_ROUTE } from '@drover/protocol'
import { AGENT_LAYOUT } from '@drover/protocol/agent-update'
import type { UnitState, UnitVerb } from '@drover/agent'
import { isK3sUnit, K3S_UNITS, k3sLogLine } from '../host-model/k3s.ts'
import {
  applyUnitVerb,
  noRestartDropInPath,
  systemctlShow,
  unitFilePath,
  UNKNOWN_UNIT_STATE,
} from '../host-model/systemd.ts'
import { beginK3sStart, interruptEtcdMigration, finishK3sStart, isK3sStartBlocked } from './sim-k3s.ts'
import { loadSimNft } from './sim-nft.ts'
import { PACKAGES_UNIT } from './sim-packages.ts'
import { isClusterResetUnit, pollClusterResetUnit } from './sim-reset.ts'
import { startRouteUnit, stopRouteUnit } from './sim-route.ts'
import { updateHostState, type SimUnit, type FakeHostState, ensureSimUnit } from './host-state.ts'

const fileOf = (root: string, name: string): string | null => {
  const path = `${root}${unitFilePath(name)}`
  return existsSync(path) ? readFileSync(path, 'utf8') : null
}

/** A oneshot unit finishes immediately. The only work simulated is loading an nftables file. */
const runOnce = (root: string, state: FakeHostState, name: string): void => {
  const unit = ensureSimUnit(state, name)
  const [, path = ''] = /^ExecStart=\S+ -j -f (\S+)$/m.exec(unit.read ?? '') ?? []
  if (path === '' || loadSimNft(root, state, path) === '') unit.active = 'active'
}

/** The Drover agent connects at once, unless its program says otherwise. */
const connectAgent = (root: string): void => {
  if (readFileSync(`${root}${AGENT_LAYOUT.current}/agent.cjs`, 'utf8') !== 'never connects')
    writeFileSync(`${root}${AGENT_LAYOUT.status}`, JSON.stringify({ state: 'enrolled', message: '' }))
}

const begin = (root: string, state: FakeHostState, name: string): void => {
  const unit = ensureSimUnit(state, name)
  if (name === FALLBACK_ROUTE.unit) return void (unit.active = startRouteUnit(root) ? 'active' : 'inactive')
  if (name === AGENT_LAYOUT.unit) connectAgent(root)
  if (!isK3sUnit(name)) return runOnce(root, state, name)
  state.counter += 1
  unit.active = 'activating'
  unit.invocation = `invocation-${String(state.counter)}`
  unit.log.push(k3sLogLine('info', `Starting ${name}`))
  beginK3sStart(root, state, name)
}

/** Advances an activating unit between two polls: it becomes active, or fails again. */
const advanceUnit = (root: string, state: FakeHostState, name: string): void => {
  const unit = ensureSimUnit(state, name)
  if (unit.active !== 'activating') return
  if (state.isRemoved && state.startFault === null) return
  if (isK3sStartBlocked(root, state)) {
    unit.log.push(state.startFault ?? '')
    if (existsSync(`${root}${noRestartDropInPath('k3s')}`)) {
      if (name === 'k3s') interruptEtcdMigration(root, state)
      unit.active = 'failed'
    } else unit.restarts += 1
    return
  }
  unit.active = 'active'
  unit.log.push(k3sLogLine('info', `${name} is up and running`))
  finishK3sStart(root, state, name)
}

/** Returns a unit's state. Each poll also advances the simulation. */
export const pollSimUnit = (root: string, name: string): UnitState =>
  updateHostState(root, (state) => {
    if (name.endsWith('.timer')) return timerState(name in state.timers)
    if (isClusterResetUnit(name)) return pollClusterResetUnit(root, state, name)
    const unit = ensureSimUnit(state, name)
    const unitState = systemctlShow(unit, fileOf(root, name), subStateOf(unit))
    advanceUnit(root, state, name)
    return unitState
  })

const timerState = (exists: boolean): UnitState =>
  exists ? { ...UNKNOWN_UNIT_STATE, load: 'loaded', active: 'active', sub: 'waiting' } : UNKNOWN_UNIT_STATE

const subStateOf = ({ exited, active }: SimUnit): string =>
  exited === true ? 'exited' : active === 'active' ? 'running' : 'dead'

/** Simulates `systemctl daemon-reload`. */
export const simDaemonReload = (root: string): void =>
  updateHostState(root, (state) => {
    for (const name of new Set([...K3S_UNITS, ...Object.keys(state.units)]))
      ensureSimUnit(state, name).read = fileOf(root, name)
  })

const stop = (root: string, state: FakeHostState, name: string): void => {
  const unit = ensureSimUnit(state, name)
  if (name === FALLBACK_ROUTE.unit && unit.active === 'active') stopRouteUnit(root)
  if (unit.active !== 'inactive' && isK3sUnit(name)) state.ledger.push('stop')
  if (unit.active === 'activating' && name === 'k3s') interruptEtcdMigration(root, state)
  unit.active = 'inactive'
  unit.restarts = 0
}

export const simSystemctl = (root: string, verb: UnitVerb, name: string): void =>
  updateHostState(root, (state) => {
    if (name.endsWith('.timer')) {
      delete state.timers[name]
      return
    }
    if (isClusterResetUnit(name) || name === PACKAGES_UNIT) {
      delete state.units[name]
      return
    }
    applyUnitVerb(ensureSimUnit(state, name), verb, {
      file: fileOf(root, name),
      start: () => begin(root, state, name),
      stop: () => stop(root, state, name),
    })
  })
