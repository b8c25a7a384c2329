import { FLAG_VARIABLES } from './settings/flag-table.ts'

const setsFlag = (line: string): boolean =>
  FLAG_VARIABLES.has(/^\s*(?:export\s+)?(\w+)/.exec(line)?.[1] ?? '')

/**
 * The environment file of an adopted k3s without the variables that stand for flags, which move to its config
 * files. Null where nothing is left.
 */
export const withoutSettings = (text: string): string | null => {
  const left = text.split('\n').filter((line) => line.trim() !== '' && !setsFlag(line))
  return left.some((line) => !/^\s*[#;]/.test(line)) ? `${left.join('\n')}\n` : null
}
