import { DroverError } from '@drover/protocol'
import type { ToolsWriter } from './tools.ts'

/** A command that systemd runs as a transient unit, so that it outlives the caller. */
export type TransientUnitCommand = {
  readonly unit: string
  /** Extra options for systemd-run. */
  readonly options?: readonly string[]
  /** Properties of the unit, each `Name=value`. */
  readonly properties: readonly string[]
  readonly command: readonly string[]
}

/**
 * Starts a command as a transient systemd unit and resolves once it is running. Throws DroverError step.tool
 * if systemd can't start it.
 */
export const runAsUnit = async (
  tools: Pick<ToolsWriter, 'change'>,
  { unit, options = [], properties, command }: TransientUnitCommand,
): Promise<void> => {
  const ran = await tools.change('systemd-run', [
    `--unit=${unit}`,
    ...options,
    '--quiet',
    '--service-type=exec',
    ...properties.map((property) => `--property=${property}`),
    '--',
    ...command,
  ])
  if (ran.code !== 0) throw new DroverError('step.tool', 'systemd-run failed', { evidence: ran.stderr })
}
