import { K3S_LAYOUT, type Role, k3sUnitFileOf, k3sUnitOf } from '@drover/protocol'
import {
  type UnitDirective,
  expandUnitCommand,
  parseEnvironmentDirective,
  parseEnvironmentFile,
  parseUnitFile,
} from '../../linux/unit-file.ts'
import { type ConfigFileFlags, mergeK3sConfigFiles } from './config-file.ts'
import { type Environment, parseK3sCommand, withEnvironmentFlags } from './flags.ts'

/**
 * Read access to a host's files, either as they are now or as they would be before or after Drover adopts its
 * k3s. A missing file or folder reads as empty.
 */
export type FileSource = {
  readonly text: (path: string) => Promise<string>
  /** Returns a folder's entry names, sorted. */
  readonly list: (folder: string) => Promise<readonly string[]>
}

/** A systemd directive and the unit file or drop-in that it comes from. */
type SourcedDirective = UnitDirective & { readonly file: string }

/** How systemd starts k3s. */
export type K3sService = {
  readonly role: Role
  readonly directives: readonly SourcedDirective[]
  readonly env: Environment
  /** The file that sets each variable. */
  readonly envFiles: Readonly<Record<string, string>>
  /** The words of `ExecStart`, the program first, and the file that sets it. */
  readonly command: { readonly words: readonly string[]; readonly file: string }
}

/** If drop-ins share a name, the one in the later folder wins. */
const UNIT_FOLDERS = ['/usr/lib/systemd/system', '/run/systemd/system', '/etc/systemd/system']

const dropInsOf = async (files: FileSource, unit: string): Promise<readonly string[]> => {
  const byName = new Map<string, string>()
  for (const folder of UNIT_FOLDERS.map((parent) => `${parent}/${unit}.service.d`))
    for (const name of await files.list(folder)) byName.set(name, `${folder}/${name}`)
  const names = [...byName.keys()].filter((name) => name.endsWith('.conf'))
  return names.toSorted().flatMap((name) => byName.get(name) ?? [])
}

/** An empty assignment resets the list of a directive. */
const effectiveDirectives = (
  directives: readonly SourcedDirective[],
  key: string,
): readonly SourcedDirective[] => {
  const all = directives.filter((one) => one.key === key)
  return all.slice(all.findLastIndex(({ value }) => value === '') + 1)
}

type Variables = { readonly file: string; readonly env: Environment }

/** Reads the file that the value of an `EnvironmentFile=` directive names. */
export const readEnvironmentFile = async (
  files: FileSource,
  unit: string,
  value: string,
): Promise<Variables> => {
  const file = value.replace(/^-/, '').replaceAll(/%[Np]/g, unit).replaceAll('%n', `${unit}.service`)
  return { file, env: parseEnvironmentFile(await files.text(file)) }
}

/** Environment files override `Environment=`, regardless of order. */
const readVariables = async (
  files: FileSource,
  unit: string,
  directives: readonly SourcedDirective[],
): Promise<readonly Variables[]> => [
  ...effectiveDirectives(directives, 'Environment').map(({ file, value }) => ({
    file,
    env: parseEnvironmentDirective(value),
  })),
  ...(await Promise.all(
    effectiveDirectives(directives, 'EnvironmentFile').map(({ value }) =>
      readEnvironmentFile(files, unit, value),
    ),
  )),
]

/** Reads the unit of k3s with its drop-ins and environment files. */
export const readK3sService = async (files: FileSource, role: Role): Promise<K3sService> => {
  const unit = k3sUnitOf(role)
  const paths = [k3sUnitFileOf(role), ...(await dropInsOf(files, unit))]
  const read = async (file: string): Promise<readonly SourcedDirective[]> =>
    parseUnitFile(await files.text(file)).map((directive) => ({ ...directive, file }))
  const directives = (await Promise.all(paths.map(read))).flat()
  const variables = await readVariables(files, unit, directives)
  const env = Object.fromEntries(variables.flatMap((one) => Object.entries(one.env)))
  const envFiles = Object.fromEntries(
    variables.flatMap((one) => Object.keys(one.env).map((name) => [name, one.file])),
  )
  const { value, file } = effectiveDirectives(directives, 'ExecStart').at(-1) ?? {
    value: '',
    file: k3sUnitFileOf(role),
  }
  return { role, directives, env, envFiles, command: { words: expandUnitCommand(value, env), file } }
}

/** True for the name of a file that k3s reads in a `config.yaml.d`. */
export const isConfigDropIn = (name: string): boolean => /\.ya?ml$/i.test(name)

/**
 * Returns the arguments passed to k3s. Empty if the service runs a wrapper, whose arguments mean something
 * else.
 */
export const k3sArgumentsOf = ({ command: { words } }: K3sService): readonly string[] =>
  words[0]?.endsWith('/k3s') === true ? words.slice(1) : []

/**
 * Returns the flags that k3s would get from this systemd service: those in its config files, then on its
 * command line, then in environment variables.
 */
export const readK3sStartFlags = async (files: FileSource, service: K3sService): Promise<ConfigFileFlags> => {
  const { flags } = parseK3sCommand(k3sArgumentsOf(service))
  const named = [service.env['K3S_CONFIG_FILE'], flags.find(([name]) => name === 'config')?.[1]]
  const main = named.find((path) => path !== undefined && path !== '') ?? K3S_LAYOUT.configFile
  const dropIns = (await files.list(`${main}.d`)).filter(isConfigDropIn).map((name) => `${main}.d/${name}`)
  const merged = mergeK3sConfigFiles(await Promise.all([main, ...dropIns].map((path) => files.text(path))))
  return { ...merged, flags: withEnvironmentFlags([...merged.flags, ...flags], service.env, service.role) }
}
