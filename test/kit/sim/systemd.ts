import { DroverError } from '@drover/protocol'
import type { UnitState, UnitVerb } from '@drover/agent'
import { NO_UNIT } from '../fake-host/no-unit.ts'
import { dropTree, textOf } from './disk.ts'
import { runK3s } from './k3s.ts'
import { endReset } from './reset.ts'
import type { K3sUnit, Machine, SimUnit, SimWorld } from './world.ts'

const UNITS: readonly K3sUnit[] = ['k3s', 'k3s-agent']
const RESTART = 5_000

const fileOf = ({ disk }: Machine, name: string): string | null =>
  textOf(disk, `/etc/systemd/system/${name}.service`)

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

const unitIn = ({ units }: Machine, name: K3sUnit): SimUnit => {
  const unit = units.get(name) ?? newUnit()
  units.set(name, unit)
  return unit
}

const showTransient = ({ transient }: Machine, name: string): UnitState => {
  const unit = transient.get(name)?.unit
  return unit === undefined
    ? NO_UNIT
    : { ...NO_UNIT, load: 'loaded', active: unit.active, sub: unit.sub, invocation: unit.invocation }
}

/** Simulates `systemctl show`. Only the k3s units and transient units exist. */
export const showUnit = (machine: Machine, name: string): UnitState => {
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
export const reload = (machine: Machine): void => {
  for (const name of UNITS) unitIn(machine, name).read = fileOf(machine, name)
}

type Started = { readonly name: K3sUnit; readonly by: string | null }

const begin = (world: SimWorld, machine: Machine, { name, by }: Started): void => {
  const unit = unitIn(machine, name)
  const invocation = `${machine.name}-${String(world.timeline.now())}-${String(unit.log.length)}`
  Object.assign(unit, { active: 'activating', sub: 'start', invocation })
  const log = (level: string, text: string): void =>
    void unit.log.push(`time="t" level=${level} msg=${JSON.stringify(text)}`)
  log('info', `Starting ${name}`)
  const k3s = { work: world.timeline.begin(), etcd: null, store: null, api: false }
  machine.k3s = k3s
  const ready = (): void => void Object.assign(unit, { active: 'active', sub: 'running' })
  void runK3s({ world, machine, unit: name, k3s, by, log, ready }).then((words) => {
    if (k3s.work.dead) return
    log('fatal', words)
    endK3s(world, machine)
    again(world, machine, name)
  })
}

/** Terminates the k3s process and all its pending work. */
const endK3s = (world: SimWorld, machine: Machine): void => {
  if (machine.k3s !== null) world.timeline.end(machine.k3s.work)
  machine.k3s = null
}

/** systemd restarts k3s five seconds after it exits. */
const again = (world: SimWorld, machine: Machine, name: K3sUnit): void => {
  const unit = unitIn(machine, name)
  if (machine.disk.has(`/run/systemd/system/${name}.service.d/90-drover-once.conf`))
    return void Object.assign(unit, { active: 'failed', sub: 'failed' })
  Object.assign(unit, { active: 'activating', sub: 'auto-restart', restarts: unit.restarts + 1 })
  const { invocation } = unit
  world.timeline.after(RESTART, () => {
    if (machine.isOn && unit.invocation === invocation && unit.sub === 'auto-restart')
      begin(world, machine, { name, by: null })
  })
}

/** Kills k3s with SIGKILL. */
export const killK3s = (world: SimWorld, machine: Machine): void => {
  const name = UNITS.find((one) => !isOff(unitIn(machine, one)))
  if (machine.k3s === null || name === undefined) return
  endK3s(world, machine)
  again(world, machine, name)
}

type Asked = {
  readonly verb: UnitVerb
  readonly name: string
  readonly by: string | null
}

const stop = (world: SimWorld, machine: Machine, { name, by }: Started): void => {
  const unit = unitIn(machine, name)
  if (machine.k3s !== null)
    world.deed({
      what: 'stop',
      machine: machine.name,
      store: machine.k3s.store ?? machine.k3s.etcd?.store ?? null,
      by,
    })
  endK3s(world, machine)
  Object.assign(unit, { active: 'inactive', sub: 'dead', restarts: 0 })
}

const isOff = ({ active }: SimUnit): boolean => active === 'inactive' || active === 'failed'

type Does = { readonly stops: boolean; readonly starts: boolean; readonly enables: boolean | null }

const NOTHING: Does = { stops: false, starts: false, enables: null }

const VERBS: { readonly [V in Asked['verb']]: Does } = {
  start: { ...NOTHING, starts: true },
  restart: { ...NOTHING, stops: true, starts: true },
  stop: { ...NOTHING, stops: true },
  enable: { ...NOTHING, enables: true },
  disable: { ...NOTHING, enables: false },
  'reset-failed': NOTHING,
}

/** Simulates a systemctl verb. A unit without a unit file can't be started or enabled. */
export const unitDo = (world: SimWorld, machine: Machine, { verb, name, by }: Asked): void => {
  if (!isK3s(name)) return endReset(world, machine, name)
  const unit = unitIn(machine, name)
  unit.read ??= fileOf(machine, name)
  if (unit.read === null && verb !== 'reset-failed')
    throw new DroverError('step.tool', `systemctl ${verb} failed`, { evidence: 'not found' })
  const { stops, starts, enables } = VERBS[verb]
  if (enables !== null) unit.enabled = enables
  if (stops && !isOff(unit)) stop(world, machine, { name, by })
  if (starts && isOff(unit)) begin(world, machine, { name, by })
}

/** Powers a machine off, which loses everything in memory. */
export const cutPower = (world: SimWorld, machine: Machine): void => {
  machine.isOn = false
  endK3s(world, machine)
  for (const name of machine.transient.keys()) endReset(world, machine, name)
  for (const unit of machine.units.values())
    Object.assign(unit, { active: 'inactive', sub: 'dead', invocation: '', restarts: 0, read: null })
  dropTree(machine.disk, '/run')
}

/** Boots a machine and starts its enabled units. */
export const boot = (world: SimWorld, machine: Machine): void => {
  machine.isOn = true
  machine.boots += 1
  reload(machine)
  for (const name of UNITS)
    if (unitIn(machine, name).enabled && fileOf(machine, name) !== null)
      begin(world, machine, { name, by: null })
}
