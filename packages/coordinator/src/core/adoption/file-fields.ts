import { type ExistingK3s, K3S_LAYOUT } from '@drover/protocol'
import { standardPathOf } from '@drover/protocol/files'
import { parse } from 'yaml'
import { type AdoptableHost, commonValueOf, type SpecField } from './adoptable-host.ts'

type ReportedFile = NonNullable<ExistingK3s['files']>[number]

const isRegistries = ({ option }: ReportedFile): boolean => option === 'registries'

/** A host's files as a spec names them: a drop-in by its path in the standard data folder. */
export const reportedFilesOf = ({ files = [], flags }: ExistingK3s): readonly ReportedFile[] => {
  const config = { 'data-dir': flags['data-dir']?.join() ?? K3S_LAYOUT.data }
  return files.map((file) => ({ ...file, path: standardPathOf(file.path, config) }))
}

/** The value of `hosts` for a file. It names a role where it can, so that new hosts get the file too. */
const selectorOf = (names: readonly string[], all: readonly AdoptableHost[]): unknown => {
  const namesOf = (role: string): string =>
    all.flatMap(({ name, existing }) => (existing.role === role ? [name] : [])).join()
  if (names.length === all.length) return undefined
  if (names.join() === namesOf('server')) return 'servers'
  return names.join() === namesOf('agent') ? 'agents' : names
}

/**
 * The options that only a server has. The files that these options name are of no use to agents, and may
 * contain private keys.
 */
const SERVER_OPTION = /^(?:kube-(?:apiserver|controller|scheduler|cloud)|etcd-)/

export const parseRegistries = (content = '{}'): object => parse(content, { logLevel: 'silent' }) as object

/** The `registries` and `files` of a spec. Hosts that differ in a file get an entry each. */
export const fileFieldsOf = (hosts: readonly AdoptableHost[]): readonly SpecField[] => {
  const registries = commonValueOf(
    hosts.map(({ existing }) => parseRegistries(existing.files?.find(isRegistries)?.content)),
  )
  const copies = hosts.flatMap(({ name, existing }) =>
    reportedFilesOf(existing).flatMap((file) =>
      file.content === undefined || (isRegistries(file) && registries !== undefined)
        ? []
        : [{ name, option: file.option, path: file.path, content: file.content }],
    ),
  )
  const files = [...Map.groupBy(copies, ({ path, content }) => `${path}\n${content}`).values()].flatMap(
    (same) => {
      const names = same.map(({ name }) => name)
      return same.slice(0, 1).map(({ path, content, option }) => ({
        path,
        content,
        hosts: selectorOf(names, hosts) ?? (SERVER_OPTION.test(option) ? 'servers' : undefined),
      }))
    },
  )
  return [
    [['registries'], Object.keys(registries ?? {}).length === 0 ? undefined : registries],
    [['files'], files.length === 0 ? undefined : files],
  ]
}
