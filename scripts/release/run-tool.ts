import { spawnSync } from 'node:child_process'
import { ReleaseError } from './release-error.ts'

/** Runs a program and returns its output. Throws with what it printed if it fails. */
export const runTool = (
  [command, ...args]: readonly [string, ...string[]],
  options: { readonly env?: Readonly<Record<string, string>>; readonly input?: string } = {},
): string => {
  const { status, stdout, stderr, error } = spawnSync(command, args, {
    env: { ...process.env, LC_ALL: 'C', TZ: 'UTC', ...options.env },
    input: options.input ?? '',
    encoding: 'utf8',
  })
  if (status === 0) return stdout
  throw new ReleaseError(`${command} failed: ${error?.message ?? (stderr.trim() || stdout.trim())}`)
}
