import { DroverError } from '@drover/protocol'
import type { UnitCommand, UnitsWriter } from './units.ts'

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
