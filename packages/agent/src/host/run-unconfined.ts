import { DroverError } from '@drover/protocol'
import type { ToolsWriter } from './tools.ts'

/** What a command gets beside its words. */
type Given = { readonly env?: Readonly<Record<string, string>>; readonly stdin?: string }

/**
 * Runs a command to its end as a unit of its own, outside the sandbox of whoever asks; gives what it printed.
 * Throws DroverError step.tool where it fails.
 */
export const runUnconfined = async (
  tools: Pick<ToolsWriter, 'change'>,
  command: readonly string[],
  { env = {}, stdin }: Given = {},
): Promise<string> => {
  const options = ['--quiet', '--wait', '--pipe', '--collect', '--property=RuntimeMaxSec=100']
  const variables = Object.entries({ LC_ALL: 'C', ...env }).map(
    ([name, value]) => `--setenv=${name}=${value}`,
  )
  const ran = await tools.change('systemd-run', [...options, ...variables, '--', ...command], stdin)
  if (ran.code === 0) return ran.stdout
  const said = `${ran.stderr}\n${ran.stdout}`.trim()
  throw new DroverError(
    'step.tool',
    `${command[0] ?? ''} failed: ${said.split('\n', 1).join('').slice(0, 200)}`,
    {
      evidence: `${command.join(' ').slice(0, 1000)}\n${said}`,
    },
  )
}
