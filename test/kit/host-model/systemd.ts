import type { UnitState, UnitVerb } from '@drover/agent'
import { DroverError } from '@drover/protocol'

/** A unit in the modelled systemd. `read` is the content of its unit file when systemd last loaded it. */
export type FakeSystemdUnit = {
  read: string | null
  active: 'inactive' | 'activating' | 'active' | 'failed'
  enabled: boolean
  invocation: string
  restarts: number
  log: string[]
}

/** The state that systemd reports for a unit that doesn't exist. */
export const UNKNOWN_UNIT_STATE: UnitState = {
  load: 'not-found',
  active: 'inactive',
  sub: 'dead',
  enabled: false,
  restarts: 0,
  invocation: '',
  stale: false,
}

/** The unit fields that a power cut resets. `enabled` and `log` survive, because they are on disk. */
export const POWERED_OFF_UNIT = { read: null, active: 'inactive', invocation: '', restarts: 0 } as const

/** Creates a unit that has never been started. */
export const createUnit = (): FakeSystemdUnit => ({ ...POWERED_OFF_UNIT, enabled: false, log: [] })

export const unitFilePath = (name: string): string => `/etc/systemd/system/${name}.service`

/** The drop-in with which Drover stops systemd from restarting a unit that exits. */
export const noRestartDropInPath = (name: string): string =>
  `/run/systemd/system/${name}.service.d/90-drover-once.conf`

export const isUnitOff = ({ active }: FakeSystemdUnit): boolean =>
  active === 'inactive' || active === 'failed'

/** Models `systemctl show`, which loads the unit file if systemd hasn't yet. `file` is its current content. */
export const systemctlShow = (unit: FakeSystemdUnit, file: string | null, sub: string): UnitState => {
  unit.read ??= file
  const { read, active, enabled, restarts, invocation } = unit
  return {
    load: read === null ? 'not-found' : 'loaded',
    active,
    sub,
    enabled: enabled && file !== null,
    restarts,
    invocation,
    stale: read !== file,
  }
}

/** A unit's file, and how to start and stop its process. `stop` is also called if the unit is off. */
export type UnitFileAndProcess = {
  readonly file: string | null
  readonly start: () => void
  readonly stop: () => void
}

/** Models a systemctl verb. Only `reset-failed` works on a unit without a unit file. */
export const applyUnitVerb = (unit: FakeSystemdUnit, verb: UnitVerb, service: UnitFileAndProcess): void => {
  unit.read ??= service.file
  if (verb === 'reset-failed') return
  if (unit.read === null)
    throw new DroverError('step.tool', `systemctl ${verb} failed`, { evidence: 'not found' })
  if (verb === 'enable' || verb === 'disable') return void (unit.enabled = verb === 'enable')
  if (verb !== 'start') service.stop()
  if (verb !== 'stop' && isUnitOff(unit)) service.start()
}
