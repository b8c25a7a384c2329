import { DroverError } from '@drover/protocol'
import type { UnitState, UnitVerb } from '@drover/agent'
import { UNKNOWN_UNIT_STATE } from '../fake-host/unknown-unit.ts'
import { removeTree, readDiskText } from './disk.ts'
import { runSimK3s } from './k3s.ts'
import { stopResetUnit } from './reset.ts'
import type { K3sUnit, SimMachine, SimUnit, Simulation } from './simulation.ts'

const UNITS: readonly K3sUnit[] = ['k3s', 'k3s-agent']
const RESTART_DELAY_MS = 5_000

const fileOf = ({ disk }: SimMachine, name: string): string | null =>
  readDiskText(disk, `/etc/systemd/system/${name}.service`)

/** Creates a unit that has never been started. */
export const newUnit = (): SimUnit => ({
  read: null,
  active: 'inactive',
  sub: 'dead',
  enabled: false,
  invocation: '',
  restarts: 0,
  log: [],
})

const isK3s = (name: string): name is K3sUnit => UNITS.includes(name as K3sUnit)

const unitIn = ({ units }: SimMachine, name: K3sUnit): SimUnit => {
  const unit = units.get(name) ?? newUnit()
  units.set(name, unit)
  return unit
}

const showTransient = ({ transient }: SimMachine, name: string): UnitState => {
  const unit = transient.get(name)?.unit
  return unit === undefined
    ? UNKNOWN_UNIT_STATE
    : {
        ...UNKNOWN_UNIT_STATE,
        load: 'loaded',
        active: unit.active,
        sub: unit.sub,
        invocation: unit.invocation,
      }
}

/** Simulates `systemctl show`. Only the k3s units and transient units exist. */
export const showUnit = (machine: SimMachine, name: string): UnitState => {
  if (!isK3s(name)) return showTransient(machine, name)
  const unit = unitIn(machine, name)
  const file = fileOf(machine, name)
  unit.read ??= file
  const { active, sub, enabled, restarts, invocation } = unit
  return {
    load: unit.read === null ? 'not-found' : 'loaded',
    active,
    sub,
    enabled: enabled && file !== null,
    restarts,
    invocation,
    stale: unit.read !== file,
  }
}

/** Simulates `systemctl daemon-reload`. */
export const daemonReload = (machine: SimMachine): void => {
  for (const name of UNITS) unitIn(machine, name).read = fileOf(machine, name)
}

type Started = { readonly name: K3sUnit; readonly by: string | null }

const begin = (sim: Simulation, machine: SimMachine, { name, by }: Started): void => {
  const unit = unitIn(machine, name)
  const invocation = `${machine.name}-${String(sim.timeline.now())}-${String(unit.log.length)}`
  Object.assign(unit, { active: 'activating', sub: 'start', invocation })
  const log = (level: string, text: string): void =>
    void unit.log.push(`time="t" level=${level} msg=${JSON.stringify(text)}`)
  log('info', `Starting ${name}`)
  const k3s = { work: sim.timeline.begin(), etcd: null, store: null, api: false }
  machine.k3s = k3s
  const ready = (): void => void Object.assign(unit, { active: 'active', sub: 'running' })
  void runSimK3s({ state: sim, machine, unit: name, k3s, by, log, ready }).then((lastMessage) => {
    if (k3s.work.dead) return
    log('fatal', lastMessage)
    endK3s(sim, machine)
    scheduleRestart(sim, machine, name)
  })
}

/** Terminates the k3s process and all its pending work. */
const endK3s = (sim: Simulation, machine: SimMachine): void => {
  if (machine.k3s !== null) sim.timeline.end(machine.k3s.work)
  machine.k3s = null
}

/** systemd restarts k3s five seconds after it exits. */
const scheduleRestart = (sim: Simulation, machine: SimMachine, name: K3sUnit): void => {
  const unit = unitIn(machine, name)
  if (machine.disk.has(`/run/systemd/system/${name}.service.d/90-drover-once.conf`))
    return void Object.assign(unit, { active: 'failed', sub: 'failed' })
  Object.assign(unit, { active: 'activating', sub: 'auto-restart', restarts: unit.restarts + 1 })
  const { invocation } = unit
  sim.timeline.after(RESTART_DELAY_MS, () => {
    if (machine.isOn && unit.invocation === invocation && unit.sub === 'auto-restart')
      begin(sim, machine, { name, by: null })
  })
}

/** Kills k3s with SIGKILL. */
export const killK3s = (sim: Simulation, machine: SimMachine): void => {
  const name = UNITS.find((one) => !isOff(unitIn(machine, one)))
  if (machine.k3s === null || name === undefined) return
  endK3s(sim, machine)
  scheduleRestart(sim, machine, name)
}

type SystemctlCall = {
  readonly verb: UnitVerb
  readonly name: string
  readonly by: string | null
}

const stop = (sim: Simulation, machine: SimMachine, { name, by }: Started): void => {
  const unit = unitIn(machine, name)
  if (machine.k3s !== null)
    sim.recordEvent({
      what: 'stop',
      machine: machine.name,
      store: machine.k3s.store ?? machine.k3s.etcd?.store ?? null,
      by,
    })
  endK3s(sim, machine)
  Object.assign(unit, { active: 'inactive', sub: 'dead', restarts: 0 })
}

const isOff = ({ active }: SimUnit): boolean => active === 'inactive' || active === 'failed'

type VerbEffect = { readonly stops: boolean; readonly starts: boolean; readonly enables: boolean | null }

const NO_EFFECT: VerbEffect = { stops: false, starts: false, enables: null }

const VERBS: { readonly [V in SystemctlCall['verb']]: VerbEffect } = {
  start: { ...NO_EFFECT, starts: true },
  restart: { ...NO_EFFECT, stops: true, starts: true },
  stop: { ...NO_EFFECT, stops: true },
  enable: { ...NO_EFFECT, enables: true },
  disable: { ...NO_EFFECT, enables: false },
  'reset-failed': NO_EFFECT,
}

/** Simulates a systemctl verb. A unit without a unit file can't be started or enabled. */
export const runSystemctl = (
  sim: Simulation,
  machine: SimMachine,
  { verb, name, by }: SystemctlCall,
): void => {
  if (!isK3s(name)) return stopResetUnit(sim, machine, name)
  const unit = unitIn(machine, name)
  unit.read ??= fileOf(machine, name)
  if (unit.read === null && verb !== 'reset-failed')
    throw new DroverError('step.tool', `systemctl ${verb} failed`, { evidence: 'not found' })
  const { stops, starts, enables } = VERBS[verb]
  if (enables !== null) unit.enabled = enables
  if (stops && !isOff(unit)) stop(sim, machine, { name, by })
  if (starts && isOff(unit)) begin(sim, machine, { name, by })
}

/** Powers a machine off, which loses everything in memory. */
export const cutPower = (sim: Simulation, machine: SimMachine): void => {
  machine.isOn = false
  endK3s(sim, machine)
  for (const name of machine.transient.keys()) stopResetUnit(sim, machine, name)
  for (const unit of machine.units.values())
    Object.assign(unit, { active: 'inactive', sub: 'dead', invocation: '', restarts: 0, read: null })
  removeTree(machine.disk, '/run')
}

/** Boots a machine and starts its enabled units. */
export const bootMachine = (sim: Simulation, machine: SimMachine): void => {
  machine.isOn = true
  machine.boots += 1
  daemonReload(machine)
  for (const name of UNITS)
    if (unitIn(machine, name).enabled && fileOf(machine, name) !== null)
      begin(sim, machine, { name, by: null })
}
