import { DroverError } from '@drover/protocol'
import { OLDEST_SYSTEMD } from '@drover/protocol/systems'
import { isKnownTo, parseSystemdVersion, type UnitProperty } from '../core/linux/unit-properties.ts'
import type { ToolsWriter } from './tools.ts'
import type { UnitCommand, UnitsWriter } from './units.ts'

/** A command that systemd runs as a transient unit, so that it outlives the caller. */
export type TransientUnitCommand = {
  readonly unit: string
  /** Extra options for systemd-run. `--wait` and `--pipe` aren't among them, because they need D-Bus. */
  readonly options?: readonly ('--collect' | `--${'setenv' | 'on-active' | 'timer-property'}=${string}`)[]
  /** A `oneshot` counts as started only when its command has ended. The default is `exec`. */
  readonly type?: 'exec' | 'oneshot'
  readonly properties: readonly UnitProperty[]
  readonly command: readonly string[]
}

/** The name of the unit in which an attempt of an order runs. */
export const stepUnitName = (id: { readonly order: string; readonly attempt: number }): string =>
  `drover-step-${id.order}-${String(id.attempt)}`

type Tools = Pick<ToolsWriter, 'read' | 'change'>

const omitUnknown = async (
  tools: Tools,
  properties: readonly UnitProperty[],
): Promise<readonly UnitProperty[]> => {
  if (properties.every((property) => isKnownTo(OLDEST_SYSTEMD, property))) return properties
  const version = parseSystemdVersion((await tools.read('systemctl', ['--version'])).stdout)
  return properties.filter((property) => isKnownTo(version, property))
}

/**
 * Starts a command as a transient systemd unit and resolves once it has started. This is the only caller of
 * systemd-run, which uses systemd's private socket here and passes no file descriptors. Throws DroverError
 * step.tool if systemd can't start the unit.
 */
export const runAsUnit = async (
  tools: Tools,
  { unit, options = [], type = 'exec', properties, command }: TransientUnitCommand,
): Promise<void> => {
  const ran = await tools.change('systemd-run', [
    `--unit=${unit}`,
    ...options,
    '--quiet',
    `--service-type=${type}`,
    ...(await omitUnknown(tools, properties)).map((property) => `--property=${property}`),
    '--',
    ...command,
  ])
  if (ran.code !== 0) throw new DroverError('step.tool', 'systemd-run failed', { evidence: ran.stderr })
}

/**
 * Runs a command to completion as a transient unit, outside the caller's sandbox, and returns its stdout.
 * Throws DroverError step.tool if it fails.
 */
export const runUnconfined = async (
  { units }: { readonly units: Pick<UnitsWriter, 'run'> },
  command: UnitCommand['command'],
  options: Partial<Omit<UnitCommand, 'command'>> = {},
): Promise<string> => {
  const [program = ''] = command
  const env = { LC_ALL: 'C', ...options.env }
  const ran = await units.run({ title: program, limitSeconds: 100, ...options, command, env })
  if (ran.code === 0) return ran.stdout
  const output = `${ran.stderr}\n${ran.stdout}`.trim()
  throw new DroverError('step.tool', `${program} failed: ${output.split('\n', 1).join('').slice(0, 200)}`, {
    evidence: `${command.join(' ').slice(0, 1000)}\n${output}`,
  })
}
