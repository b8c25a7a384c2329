import { K3S_LAYOUT, k3sUnitFileOf, type Role } from '@drover/protocol'
import { renderK3sUnit } from '../install/unit.ts'
import { ADOPTED_DROP_IN, adoptedDropInOf, renderAdoptedDropIn } from './adopted-drop-in.ts'
import { K3S_FLAG_BY_ENV_VAR } from './flag-table.ts'
import { type FileSource, type K3sService, readK3sService } from './startup.ts'
import { isK3sBinaryPath } from '../install/programs.ts'
import type { ConfigFileFlags } from './config-file.ts'
import { type K3sSettings, normalizeK3sFlags } from './flags.ts'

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

/** Returns the k3s service as it would be with Drover's unit file, and the drop-in with the operator's lines. */
export const readServiceAfterAdoption = async (files: FileSource, role: Role): Promise<K3sService> => {
  const unit = k3sUnitFileOf(role)
  const adopted = await renderAdoptedDropIn(files, role)
  const list = async (folder: string): Promise<readonly string[]> => [
    ...(await files.list(folder)),
    ...(adopted !== null && folder === `${unit}.d` ? [ADOPTED_DROP_IN] : []),
  ]
  const text = async (path: string): Promise<string> => {
    if (path === unit) return renderK3sUnit(role)
    if (adopted !== null && path === adoptedDropInOf(role)) return adopted
    return path === `${unit}.env` ? (stripK3sFlagVariables(await files.text(path)) ?? '') : files.text(path)
  }
  return readK3sService({ list, text }, role)
}

/**
 * Returns the service settings that would override or hide Drover's config file, each mapped to the file that
 * sets it.
 */
export const serviceOverrides = ({ role, command, env, envFiles }: K3sService): Record<string, string> => {
  const isPlain =
    command.file === k3sUnitFileOf(role) ||
    (isK3sBinaryPath(command.words[0] ?? '') && command.words.slice(1).join(' ') === role)
  const isHidden = ![undefined, '', K3S_LAYOUT.configFile].includes(env['K3S_CONFIG_FILE'])
  return {
    ...(isPlain ? {} : { ExecStart: command.file }),
    ...(isHidden ? { K3S_CONFIG_FILE: envFiles['K3S_CONFIG_FILE'] ?? '' } : {}),
  }
}

/**
 * Lists what an existing k3s service would lose if Drover adopted it: a wrapper command, and the variables
 * (`$NAME`) of an environment file that also has k3s's own. k3s flags aren't included. Only names are
 * returned, because values may be secret.
 */
export const lostServiceSettings = (current: K3sService, next: K3sService): readonly string[] => {
  const variables = Object.entries(current.env)
    .filter(([name, value]) => !K3S_FLAG_BY_ENV_VAR.has(name) && next.env[name] !== value)
    .map(([name]) => `$${name}`)
  const [program = K3S_LAYOUT.binary] = current.command.words
  const wrapper = program === next.command.words[0] || isK3sBinaryPath(program) ? [] : ['ExecStart']
  return [...wrapper, ...variables].toSorted()
}

/**
 * Returns the names of settings that are configured but not in effect in the running k3s. Such a setting was
 * edited since k3s started, is unknown to k3s, or is in `ignored`, the trailing arguments that k3s doesn't
 * parse.
 */
export const unappliedK3sSettings = (
  running: K3sSettings,
  { flags, unreadable }: ConfigFileFlags,
  ignored: readonly string[],
): readonly string[] => {
  const edited = Object.entries(normalizeK3sFlags(flags))
    .filter(([name, values]) => !unreadable.includes(name) && running[name]?.join('\n') !== values.join('\n'))
    .map(([name]) => name)
  const misspelled = flags.map(([name]) => name).filter((name) => /[^a-z0-9-]/.test(name))
  const skipped = ignored.flatMap((word) => /^--([a-z][a-z0-9-]*)/.exec(word)?.[1] ?? [])
  const absent = unreadable.filter((name) => running[name] === undefined)
  return [...new Set([...edited, ...misspelled, ...skipped, ...absent])].toSorted()
}
