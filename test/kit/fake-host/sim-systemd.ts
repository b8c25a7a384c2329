import { existsSync, readFileSync } from 'node:fs'
import { DroverError, FALLBACK_ROUTE } from '@drover/protocol'
import type { UnitState, UnitVerb } from '@drover/agent'
import { beginK3sStart, interruptEtcdMigration, finishK3sStart, isK3sStartBlocked } from './sim-k3s.ts'
import { UNKNOWN_UNIT_STATE } from './unknown-unit.ts'
import { loadSimNft } from './sim-nft.ts'
import { isClusterResetUnit, pollClusterResetUnit } from './sim-reset.ts'
import { startRouteUnit, stopRouteUnit } from './sim-route.ts'
import { updateHostState, type SimUnit, type FakeHostState, ensureSimUnit } from './host-state.ts'

const fileOf = (root: string, name: string): string | null => {
  const path = `${root}/etc/systemd/system/${name}.service`
  return existsSync(path) ? readFileSync(path, 'utf8') : null
}

const isK3s = (name: string): boolean => name === 'k3s' || name === 'k3s-agent'

/** A oneshot unit finishes immediately. The only work simulated is loading an nftables file. */
const runOnce = (root: string, state: FakeHostState, name: string): void => {
  const unit = ensureSimUnit(state, name)
  const [, path = ''] = /^ExecStart=\S+ -j -f (\S+)$/m.exec(unit.read ?? '') ?? []
  if (path === '' || loadSimNft(root, state, path) === '') unit.active = 'active'
}

const begin = (root: string, state: FakeHostState, name: string): void => {
  const unit = ensureSimUnit(state, name)
  if (name === FALLBACK_ROUTE.unit) return void (unit.active = startRouteUnit(root) ? 'active' : 'inactive')
  if (!isK3s(name)) return runOnce(root, state, name)
  state.counter += 1
  unit.active = 'activating'
  unit.invocation = `invocation-${String(state.counter)}`
  unit.log.push(`time="t" level=info msg="Starting ${name}"`)
  beginK3sStart(root, state, name)
}

/** The drop-in that stops systemd from restarting k3s when it exits. */
const NO_RESTART_DROP_IN = '/run/systemd/system/k3s.service.d/90-drover-once.conf'

/** Advances an activating unit between two polls: it becomes active, or fails again. */
const advanceUnit = (root: string, state: FakeHostState, name: string): void => {
  const unit = ensureSimUnit(state, name)
  if (unit.active !== 'activating') return
  if (isK3sStartBlocked(root, state)) {
    unit.log.push(state.startFault ?? '')
    if (existsSync(`${root}${NO_RESTART_DROP_IN}`)) {
      if (name === 'k3s') interruptEtcdMigration(root, state)
      unit.active = 'failed'
    } else unit.restarts += 1
    return
  }
  unit.active = 'active'
  unit.log.push(`time="t" level=info msg="${name} is up and running"`)
  finishK3sStart(root, state, name)
}

/** Returns a unit's state. Each poll also advances the simulation. */
export const pollSimUnit = (root: string, name: string): UnitState =>
  updateHostState(root, (state) => {
    if (name.endsWith('.timer')) return timerState(name in state.timers)
    if (isClusterResetUnit(name)) return pollClusterResetUnit(root, state, name)
    const unit = ensureSimUnit(state, name)
    const file = fileOf(root, name)
    unit.read ??= file
    const unitState = toUnitState(unit, file)
    advanceUnit(root, state, name)
    return unitState
  })

const timerState = (exists: boolean): UnitState =>
  exists ? { ...UNKNOWN_UNIT_STATE, load: 'loaded', active: 'active', sub: 'waiting' } : UNKNOWN_UNIT_STATE

const toUnitState = (unit: SimUnit, file: string | null): UnitState => ({
  load: unit.read === null ? 'not-found' : 'loaded',
  active: unit.active,
  sub: unit.exited === true ? 'exited' : unit.active === 'active' ? 'running' : 'dead',
  enabled: unit.enabled && file !== null,
  restarts: unit.restarts,
  invocation: unit.invocation,
  stale: unit.read !== file,
})

/** Simulates `systemctl daemon-reload`. */
export const simDaemonReload = (root: string): void =>
  updateHostState(root, (state) => {
    for (const name of new Set(['k3s', 'k3s-agent', ...Object.keys(state.units)]))
      ensureSimUnit(state, name).read = fileOf(root, name)
  })

type UnitCall = {
  readonly root: string
  readonly world: FakeHostState
  readonly name: string
  readonly unit: SimUnit
}
const stop = ({ root, world: state, name, unit }: UnitCall): void => {
  if (name === FALLBACK_ROUTE.unit && unit.active === 'active') stopRouteUnit(root)
  if (unit.active !== 'inactive' && isK3s(name)) state.ledger.push('stop')
  if (unit.active === 'activating' && name === 'k3s') interruptEtcdMigration(root, state)
  unit.active = 'inactive'
  unit.restarts = 0
}

const start = ({ root, world: state, name, unit }: UnitCall): void => {
  if (unit.active === 'inactive' || unit.active === 'failed') begin(root, state, name)
}

const VERBS: { readonly [V in UnitVerb]: (call: UnitCall) => void } = {
  enable: ({ unit }) => void (unit.enabled = true),
  disable: ({ unit }) => void (unit.enabled = false),
  stop,
  start,
  restart: (call) => {
    stop(call)
    start(call)
  },
  'reset-failed': () => undefined,
}

/** Simulates a systemctl verb. A unit without a unit file can't be started or enabled. */
export const simSystemctl = (root: string, verb: UnitVerb, name: string): void =>
  updateHostState(root, (state) => {
    if (name.endsWith('.timer')) return void delete state.timers[name]
    if (isClusterResetUnit(name)) return void delete state.units[name]
    const unit = ensureSimUnit(state, name)
    unit.read ??= fileOf(root, name)
    if (unit.read === null && verb !== 'reset-failed')
      throw new DroverError('step.tool', `systemctl ${verb} failed`, { evidence: 'not found' })
    VERBS[verb]({ root, world: state, name, unit })
  })
