import type { ExistingK3s, K3sConfig, Role } from '@drover/protocol'
import {
  componentConfigFolderOf,
  type ExtractedFile,
  extractFileSecrets,
  extractRegistrySecrets,
  fileDestinationError,
  filesNamedBy,
  K3S_CONFIG_FOLDER,
  type NamedFile,
  registriesPathOf,
  SECRET_OF_OPTION,
} from '@drover/protocol/files'
import { secretValueError } from '@drover/protocol/secrets'
import type { K3sSettings } from '../../core/k3s/settings/flags.ts'
import { type FileSource, readK3sService, readK3sStartFlags } from '../../core/k3s/settings/startup.ts'
import type { HostReader } from '../host.ts'
import { absolutePath } from '../path.ts'
import { fileSourceOf } from './k3s-settings.ts'
import { readSmallFile } from './spec-files.ts'

/** A spec holds 32 files, and all of them must fit into one inventory message. */
const MAX_FILES = 32
const MAX_CONTENT_BYTES = 96_000
/** A host's secrets must fit into one order, where each is encrypted by itself. */
const MAX_SECRETS_BYTES = 20_000
const SEALING_BYTES = 450

type Host = Pick<HostReader, 'files'>

type ReportedFile = NonNullable<ExistingK3s['files']>[number]

/**
 * The files and secrets that an existing k3s reads besides its settings. Only `secrets` has values that must
 * stay on the host.
 */
export type AdoptableFiles = {
  readonly files: readonly ReportedFile[]
  readonly secrets: Readonly<Record<string, string>>
}

const toConfig = (flags: K3sSettings): K3sConfig =>
  Object.fromEntries(
    Object.entries(flags).map(([flag, values]) => [flag, values.length === 1 ? values.join() : values]),
  )

const listDropIns = async (source: FileSource, config: K3sConfig): Promise<readonly NamedFile[]> => {
  const folders = ['kubelet.conf.d', 'containerd', 'containerd/config.toml.d', 'containerd/config-v3.toml.d']
  const paths = await Promise.all(
    folders
      .map((name) => `${componentConfigFolderOf(config)}/${name}`)
      .map(async (folder) => (await source.list(folder)).map((name) => `${folder}/${name}`)),
  )
  return paths
    .flat()
    .filter((path) => fileDestinationError(path, config) === undefined)
    .map((path) => ({ option: 'drop-in', path }))
}

/**
 * Finds the files that a config file refers to, such as the plugin configs in an admission config or a CA in
 * registries.yaml.
 */
const namedIn = (text: string): readonly NamedFile[] => [
  ...[...text.matchAll(/"((?:ca|cert|key)_file)":"(\/[^"]+)"/g)].map(([, key = '', path = '']) => ({
    option: `registries: ${key}`,
    path,
  })),
  ...[
    ...text.matchAll(
      new RegExp(String.raw`^[^#\n]*?([\w-]+): *["']?(${K3S_CONFIG_FOLDER}/[\w./@+-]+)`, 'gm'),
    ),
  ].map(([, option = '', path = '']) => ({ option, path })),
]

const isText = (text: string): boolean => !/[\0\uFFFD]/.test(text)

const extract = ({ path, option }: NamedFile, text: string): ExtractedFile | null => {
  if (!isText(text)) return null
  const file = option === 'registries' ? extractRegistrySecrets(text) : extractFileSecrets(path, text, option)
  return Object.values(file?.secrets ?? {}).every((value) => secretValueError(value) === null) ? file : null
}

/**
 * Reads a file for adoption. Returns undefined if the file doesn't exist, and null if a spec couldn't write
 * such a file, for example a symlink.
 */
const readWritableFile = async (
  host: Host,
  path: string,
  config: K3sConfig,
): Promise<string | null | undefined> => {
  if (!/^(?:\/(?!\.\.?(?:\/|$))[^/\0]+)+$/.test(path) || !(await host.files.has(absolutePath(path))))
    return undefined
  return fileDestinationError(path, config) === undefined ? readSmallFile(host, absolutePath(path)) : null
}

const total = (sizes: readonly number[]): number => sizes.reduce((sum, size) => sum + size, 0)

const hasRoom = (
  files: readonly { readonly content?: string | undefined }[],
  secrets: AdoptableFiles['secrets'],
): boolean =>
  total(files.map(({ content = '' }) => Buffer.byteLength(content))) <= MAX_CONTENT_BYTES &&
  total(Object.values(secrets).map((value) => Buffer.byteLength(value) + SEALING_BYTES)) <= MAX_SECRETS_BYTES

const AWS_VARIABLES: Readonly<Record<string, string>> = {
  'etcd-s3-access-key': 'AWS_ACCESS_KEY_ID',
  'etcd-s3-secret-key': 'AWS_SECRET_ACCESS_KEY',
  'etcd-s3-session-token': 'AWS_SESSION_TOKEN',
}

/**
 * The Node shows these options masked, so their values come from k3s's service and config files. Once the
 * adoption has begun, those include the drop-in with the secret options.
 */
const readSecretOptions = async (source: FileSource, role: Role, running: K3sSettings) => {
  if (!Object.keys(running).some((flag) => flag.startsWith('etcd-s3'))) return {}
  const service = await readK3sService(source, role)
  const { flags } = await readK3sStartFlags(source, service)
  return Object.fromEntries(
    Object.entries(SECRET_OF_OPTION).flatMap(([option, name]) => {
      const value =
        flags.findLast(([flag]) => flag === option)?.[1] ?? service.env[AWS_VARIABLES[option] ?? '']
      return value === undefined || secretValueError(value) !== null ? [] : [[name, value] as const]
    }),
  )
}

/**
 * Reads `registries.yaml`, the drop-ins, and the files that the running settings name. A file outside the
 * folders that a spec may write is listed but not read.
 */
export const readAdoptableFiles = async (
  host: Host,
  role: Role,
  running: K3sSettings,
): Promise<AdoptableFiles> => {
  const source = fileSourceOf(host)
  const config = toConfig(running)
  const queue: NamedFile[] = [
    { option: 'registries', path: registriesPathOf(config) },
    ...filesNamedBy(config),
    ...(await listDropIns(source, config)),
  ]
  const files: ReportedFile[] = []
  const secrets: Record<string, string> = await readSecretOptions(source, role, running)
  for (const named of queue) {
    if (files.length === MAX_FILES || files.some(({ path }) => path === named.path)) continue
    const text = await readWritableFile(host, named.path, config)
    if (text === undefined) continue
    const file = text === null ? null : extract(named, text)
    if (file === null || !hasRoom([...files, file], { ...secrets, ...file.secrets })) {
      files.push(named)
      continue
    }
    files.push({ ...named, content: file.content })
    Object.assign(secrets, file.secrets)
    queue.push(...namedIn(named.option === 'registries' ? file.content : String(text)))
  }
  return { files, secrets }
}
