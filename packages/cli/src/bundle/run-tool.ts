import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { CliError } from '../cli-error.ts'

/** External tools and how to install them. They use the current user's proxy settings and registry logins. */
const TOOLS = {
  helm: 'https://helm.sh/docs/intro/install',
  skopeo: process.platform === 'darwin' ? 'brew install skopeo' : 'sudo apt install skopeo',
} as const

/** Thrown when an external tool isn't installed. The message says how to install it. */
export class MissingToolError extends Error {}

/**
 * Runs an external tool and returns its output. Throws {@link MissingToolError}, or a CliError with the last
 * lines of its stderr.
 */
export const runTool = async (tool: keyof typeof TOOLS, args: readonly string[]): Promise<string> => {
  try {
    return (await promisify(execFile)(tool, args, { maxBuffer: 268_435_456 })).stdout
  } catch (error) {
    const { code, stderr = '' } = error as { code?: unknown; stderr?: string }
    if (code === 'ENOENT') throw new MissingToolError(`${tool} (${TOOLS[tool]})`)
    throw new CliError(
      1,
      `${tool} ${args[0] ?? ''} failed: ${stderr.trim().split('\n').slice(-5).join(' ')}`,
      {
        remedy:
          'Check names and versions in the spec, and log in where a registry needs it; then run the same command again.',
      },
    )
  }
}
