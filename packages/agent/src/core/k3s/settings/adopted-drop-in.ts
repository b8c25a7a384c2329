// Adoption replaces k3s's unit file, so the operator's own lines in it move to a drop-in.
import { k3sUnitFileOf, k3sUnitOf, type Role } from '@drover/protocol'
import { filterEnvironmentDirective, parseUnitFile, type UnitDirective } from '../../linux/unit-file.ts'
import { hasDroverHeader, renderK3sUnit } from '../install/unit.ts'
import { K3S_FLAG_BY_ENV_VAR } from './flag-table.ts'
import { type FileSource, readEnvironmentFile } from './startup.ts'

/** It sorts before the operator's other drop-ins, which thus go on overriding these lines. */
export const ADOPTED_DROP_IN = '00-adopted.conf'

export const adoptedDropInOf = (role: Role): string => `${k3sUnitFileOf(role)}.d/${ADOPTED_DROP_IN}`

const HEADER = '# Your own lines from the unit file that Drover replaced. This file is yours.'

/** Directives for which Drover's unit has its own value, whatever the old one was. */
const REPLACED_DIRECTIVES = /^(?:Description|Documentation|Type|ExecStart)$/

/**
 * Matches commands that older k3s installers put in the unit: a check for NetworkManager's cloud setup, and
 * modprobe under other paths.
 */
const INSTALLER_COMMAND = /nm-cloud-setup|^-?\S*modprobe (?:br_netfilter|overlay)$/

const isOwnDirective = ({ key, value }: UnitDirective, role: Role): boolean =>
  !REPLACED_DIRECTIVES.test(key) &&
  !INSTALLER_COMMAND.test(value) &&
  !parseUnitFile(renderK3sUnit(role)).some((one) => one.key === key && one.value === value)

/**
 * Returns a directive's value without k3s's own variables, which would override the spec. Empty if nothing is
 * left.
 */
const withoutFlagVariables = async (
  files: FileSource,
  role: Role,
  { key, value }: UnitDirective,
): Promise<string> => {
  if (key === 'Environment') return filterEnvironmentDirective(value, (name) => !isK3sVariable(name))
  if (key !== 'EnvironmentFile') return value
  const { file, env } = await readEnvironmentFile(files, k3sUnitOf(role), value)
  return file === `${k3sUnitFileOf(role)}.env` || Object.keys(env).some(isK3sVariable) ? '' : value
}

const isK3sVariable = (name: string): boolean => K3S_FLAG_BY_ENV_VAR.has(name) || name === 'K3S_CONFIG_FILE'

/** Lists the operator's lines of a unit file or drop-in, each with the heading of its section. */
const ownLinesOf = async (files: FileSource, role: Role, text: string) => {
  const lines: { readonly heading: string; readonly line: string }[] = []
  for (const section of text.split(/^(?=\s*\[[\w-]+\]\s*$)/m)) {
    const [heading] = /^\s*\[[\w-]+\]/.exec(section) ?? []
    for (const directive of parseUnitFile(section).filter((one) => isOwnDirective(one, role))) {
      const value = await withoutFlagVariables(files, role, directive)
      if (heading !== undefined && value !== '')
        lines.push({ heading: heading.trim(), line: `${directive.key}=${value}` })
    }
  }
  return lines
}

/**
 * Renders the drop-in with the lines of the unit file that Drover's lacks, and those that an earlier adoption
 * has kept. Returns null if the unit file has none.
 */
export const renderAdoptedDropIn = async (files: FileSource, role: Role): Promise<string | null> => {
  const unit = await files.text(k3sUnitFileOf(role))
  const own = hasDroverHeader(unit) ? [] : await ownLinesOf(files, role, unit)
  if (own.length === 0) return null
  const earlier = await ownLinesOf(files, role, await files.text(adoptedDropInOf(role)))
  const sections = Map.groupBy([...earlier, ...own], ({ heading }) => heading)
  const lines = [...sections].flatMap(([heading, all]) => [heading, ...new Set(all.map(({ line }) => line))])
  return [HEADER, ...lines, ''].join('\n')
}
