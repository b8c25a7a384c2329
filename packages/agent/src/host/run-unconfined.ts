import { DroverError } from '@drover/protocol'
import type { ToolsWriter } from './tools.ts'

type RunOptions = { readonly env?: Readonly<Record<string, string>>; readonly stdin?: string }

/**
 * Runs a command to completion as a transient unit, outside the caller's sandbox, and returns its stdout.
 * Throws DroverError step.tool if it fails.
 */
export const runUnconfined = async (
  tools: Pick<ToolsWriter, 'change'>,
  command: readonly string[],
  { env = {}, stdin }: RunOptions = {},
): Promise<string> => {
  const options = ['--quiet', '--wait', '--pipe', '--collect', '--property=RuntimeMaxSec=100']
  const variables = Object.entries({ LC_ALL: 'C', ...env }).map(
    ([name, value]) => `--setenv=${name}=${value}`,
  )
  const ran = await tools.change('systemd-run', [...options, ...variables, '--', ...command], stdin)
  if (ran.code === 0) return ran.stdout
  const output = `${ran.stderr}\n${ran.stdout}`.trim()
  throw new DroverError(
    'step.tool',
    `${command[0] ?? ''} failed: ${output.split('\n', 1).join('').slice(0, 200)}`,
    {
      evidence: `${command.join(' ').slice(0, 1000)}\n${output}`,
    },
  )
}
