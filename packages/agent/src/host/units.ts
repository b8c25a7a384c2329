import type { UnitProperty } from '../core/linux/unit-properties.ts'
import { targetFromFirstArg, type HostSubsystem } from './subsystem.ts'
import type { RunResult } from './tools.ts'

/** A unit's state as reported by `systemctl show`. */
export type UnitState = {
  readonly load: string
  readonly active: string
  readonly sub: string
  readonly enabled: boolean
  readonly restarts: number
  /** systemd's ID for the current or last activation. Empty if the unit hasn't run since boot. */
  readonly invocation: string
  /** The unit file has changed since systemd read it. */
  readonly stale: boolean
  /** The main process, if it is running. */
  readonly pid?: number
}

/** Returns true if a unit is inactive or failed. A unit in an unknown state may still be running. */
export const isUnitStopped = ({ active }: Pick<UnitState, 'active'>): boolean =>
  active === 'inactive' || active === 'failed'

/** Returns true if a unit is active, starting or reloading. */
export const isUnitRunning = ({ active }: Pick<UnitState, 'active'>): boolean =>
  active === 'active' || active === 'activating' || active === 'reloading'

/** Lines of a unit's log, oldest first, and the cursor after them. With `failure`, some may be missing. */
export type LogLines = {
  readonly lines: readonly string[]
  readonly cursor: string
  readonly failure?: string
}

/** Read-only access to systemd units. A name without a suffix refers to a service. */
export type UnitsReader = {
  readonly state: (unit: string) => Promise<UnitState>
  /** Reads the unit's log after a cursor, or its last lines if the cursor is empty. */
  readonly log: (unit: string, after: string) => Promise<LogLines>
}

/** A command to run to its end in a transient unit. */
export type UnitCommand = {
  /** A short name for the command, used in the unit's description. */
  readonly title: string
  readonly command: readonly string[]
  readonly limitSeconds: number
  /** By default, the unit gets a new name. */
  readonly unit?: string
  readonly properties?: readonly UnitProperty[]
  readonly env?: Readonly<Record<string, string>>
  readonly stdin?: string
}

type UnitAction = (unit: string) => Promise<void>

/** Access to systemd units, including starting and stopping them. */
export type UnitsWriter = UnitsReader & {
  /** Doesn't wait for the unit to become active. */
  readonly start: UnitAction
  /** Doesn't wait for the unit to become active. */
  readonly restart: UnitAction
  readonly stop: UnitAction
  readonly enable: UnitAction
  readonly disable: UnitAction
  readonly resetFailed: UnitAction
  /** Runs `systemctl daemon-reload`. */
  readonly reload: () => Promise<void>
  /**
   * Runs a command outside the caller's sandbox. The command keeps running if the caller is killed. If there
   * is no exit code, `stderr` starts with the reason.
   */
  readonly run: (command: UnitCommand) => Promise<RunResult>
}

/** A systemctl verb that acts on one unit. */
export type UnitVerb = 'start' | 'restart' | 'stop' | 'enable' | 'disable' | 'reset-failed'

/** Builds the per-unit methods of UnitsWriter from a function that runs a systemctl verb. */
export const createUnitActions = (
  run: (verb: UnitVerb, unit: string) => Promise<void>,
): Omit<UnitsWriter, keyof UnitsReader | 'reload' | 'run'> => ({
  start: (unit) => run('start', unit),
  restart: (unit) => run('restart', unit),
  stop: (unit) => run('stop', unit),
  enable: (unit) => run('enable', unit),
  disable: (unit) => run('disable', unit),
  resetFailed: (unit) => run('reset-failed', unit),
})

/** The mutating methods of `host.units`. */
export const UNITS_MUTATIONS: HostSubsystem<UnitsReader, UnitsWriter> = {
  start: targetFromFirstArg,
  restart: targetFromFirstArg,
  stop: targetFromFirstArg,
  enable: targetFromFirstArg,
  disable: targetFromFirstArg,
  resetFailed: targetFromFirstArg,
  reload: () => '',
  run: ({ title }) => title,
}
