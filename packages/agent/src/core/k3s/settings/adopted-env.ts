import { K3S_FLAG_BY_ENV_VAR } from './flag-table.ts'

const setsFlag = (line: string): boolean =>
  K3S_FLAG_BY_ENV_VAR.has(/^\s*(?:export\s+)?(\w+)/.exec(line)?.[1] ?? '')

/**
 * Removes the variables that correspond to k3s flags from an adopted k3s's environment file, because adoption
 * moves them to config files. Returns null if nothing remains.
 */
export const stripK3sFlagVariables = (text: string): string | null => {
  const left = text.split('\n').filter((line) => line.trim() !== '' && !setsFlag(line))
  return left.some((line) => !/^\s*[#;]/.test(line)) ? `${left.join('\n')}\n` : null
}
