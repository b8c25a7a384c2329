import type { UnitState, UnitVerb } from '@drover/agent'
import { isK3sUnit, K3S_UNITS, k3sLogLine, type K3sUnit } from '../host-model/k3s.ts'
import {
  applyUnitVerb,
  createUnit,
  isUnitOff,
  noRestartDropInPath,
  POWERED_OFF_UNIT,
  systemctlShow,
  unitFilePath,
  UNKNOWN_UNIT_STATE,
} from '../host-model/systemd.ts'
import { removeTree, readDiskText } from './disk.ts'
import { runSimK3s } from './k3s.ts'
import { stopResetUnit } from './reset.ts'
import type { SimMachine, SimUnit, Simulation } from './simulation.ts'

const RESTART_DELAY_MS = 5_000

const fileOf = ({ disk }: SimMachine, name: string): string | null => readDiskText(disk, unitFilePath(name))

const unitIn = ({ units }: SimMachine, name: K3sUnit): SimUnit => {
  const unit = units.get(name) ?? { ...createUnit(), sub: 'dead' }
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
  if (!isK3sUnit(name)) return showTransient(machine, name)
  const unit = unitIn(machine, name)
  return systemctlShow(unit, fileOf(machine, name), unit.sub)
}

/** Simulates `systemctl daemon-reload`. */
export const daemonReload = (machine: SimMachine): void => {
  for (const name of K3S_UNITS) unitIn(machine, name).read = fileOf(machine, name)
}

type Started = { readonly name: K3sUnit; readonly by: string | null }

const begin = (sim: Simulation, machine: SimMachine, { name, by }: Started): void => {
  const unit = unitIn(machine, name)
  const invocation = `${machine.name}-${String(sim.timeline.now())}-${String(unit.log.length)}`
  Object.assign(unit, { active: 'activating', sub: 'start', invocation })
  const log = (level: string, text: string): void => void unit.log.push(k3sLogLine(level, text))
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
  if (machine.disk.has(noRestartDropInPath(name)))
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
  const name = K3S_UNITS.find((one) => !isUnitOff(unitIn(machine, one)))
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
  if (isUnitOff(unit)) return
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

export const runSystemctl = (
  sim: Simulation,
  machine: SimMachine,
  { verb, name, by }: SystemctlCall,
): void => {
  if (!isK3sUnit(name)) return stopResetUnit(sim, machine, name)
  applyUnitVerb(unitIn(machine, name), verb, {
    file: fileOf(machine, name),
    start: () => begin(sim, machine, { name, by }),
    stop: () => stop(sim, machine, { name, by }),
  })
}

/** Powers a machine off, which loses everything in memory. */
export const cutPower = (sim: Simulation, machine: SimMachine): void => {
  machine.isOn = false
  machine.poweredOffAt = sim.timeline.now()
  endK3s(sim, machine)
  for (const name of machine.transient.keys()) stopResetUnit(sim, machine, name)
  for (const unit of machine.units.values()) Object.assign(unit, POWERED_OFF_UNIT, { sub: 'dead' })
  removeTree(machine.disk, '/run')
}

/** Boots a machine and starts its enabled units. */
export const bootMachine = (sim: Simulation, machine: SimMachine): void => {
  machine.isOn = true
  machine.boots += 1
  daemonReload(machine)
  for (const name of K3S_UNITS)
    if (unitIn(machine, name).enabled && fileOf(machine, name) !== null)
      begin(sim, machine, { name, by: null })
}
