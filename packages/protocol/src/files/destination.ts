// Where a spec's files may go. The spec's check and the host both use these rules.
import type { K3sConfig } from '../k3s/config.ts'
import { K3S_LAYOUT } from '../k3s/paths.ts'

export const K3S_CONFIG_FOLDER = '/etc/rancher/k3s'
const DEFAULT_DATA_FOLDER = '/var/lib/rancher/k3s'

/**
 * The drop-in for k3s options whose values hold a named secret. k3s reads this file after Drover's main
 * drop-in.
 */
export const SECRET_OPTIONS_PATH = `${K3S_LAYOUT.dropIns}/51-drover-secrets.yaml`

const textOption = (config: K3sConfig, name: string, fallback: string): string => {
  const value = config[name]
  return typeof value === 'string' ? value.replace(/\/+$/, '') : fallback
}

/** The folder that holds the drop-in folders of the kubelet and of containerd. */
export const componentConfigFolderOf = (config: K3sConfig): string =>
  `${textOption(config, 'data-dir', DEFAULT_DATA_FOLDER)}/agent/etc`

export const registriesPathOf = (config: K3sConfig): string =>
  textOption(config, 'private-registry', `${K3S_CONFIG_FOLDER}/registries.yaml`)

const relativePathIn = (path: string, folder: string): string | undefined =>
  path.startsWith(`${folder}/`) ? path.slice(folder.length + 1) : undefined

/**
 * Converts a path in a host's `data-dir` to the same path in the standard data folder, which is a symlink to
 * `data-dir`. Orders and reports use only standard paths.
 */
export const standardPathOf = (path: string, config: K3sConfig): string => {
  const rest = relativePathIn(path, componentConfigFolderOf(config))
  return rest === undefined ? path : `${componentConfigFolderOf({})}/${rest}`
}

/**
 * Returns the allowed folder that contains a standard path. Hosts refuse the path if there is a symlink
 * between that folder and the file.
 */
export const destinationFolderOf = (path: string): string | undefined =>
  [K3S_CONFIG_FOLDER, componentConfigFolderOf({})].find(
    (folder) => relativePathIn(path, folder) !== undefined,
  )

type Refusals = readonly (readonly [RegExp, string])[]

const CONFIG_FOLDER_REFUSALS: Refusals = [
  [
    /^config\.yaml(?:\.d)?(?:\/|$)/,
    "is k3s's own config: put the settings under options, serverOptions or agentOptions",
  ],
  [/^k3s\.yaml(?:\/|$)/, "is k3s's admin kubeconfig: choose another name"],
  [/^(?:[^/]*[-_.])?token(?:\/|$)/, 'is named like a k3s token, which Drover manages: choose another name'],
  [/^(?:drover-|before-drover(?:\/|$))/, "is reserved for Drover's own files: choose another name"],
]

const COMPONENT_FOLDER_REFUSALS: Refusals = [
  [
    /^kubelet\.conf\.d\/(?:00-k3s-defaults|10-cli-config)\.conf$/,
    'is written by k3s at every start: choose another name, such as 50-custom.conf',
  ],
  [
    /^kubelet\.conf\.d(?!\/[^/]+\.conf$)/,
    "isn't read by the kubelet: name it like kubelet.conf.d/50-custom.conf",
  ],
  [/^containerd\/certs\.d\//, 'is in a folder that k3s generates: use the registries section instead'],
  [
    /^(?!kubelet\.conf\.d\/|containerd\/config(?:-v3)?\.toml\.(?:tmpl|d\/[^/]+\.toml)$)/,
    'is no drop-in: use kubelet.conf.d/NAME.conf, containerd/config-v3.toml.d/NAME.toml or containerd/config-v3.toml.tmpl in that folder',
  ],
]

const formError = (path: string): string | undefined => {
  const names = path.split('/').slice(1)
  if (!path.startsWith('/')) return `must be an absolute path, such as ${K3S_CONFIG_FOLDER}/audit.yaml`
  if (names.includes('..')) return `must not contain "..": write the file's real path`
  if (path.endsWith('/')) return "is a folder: add the file's name"
  return names.every(
    (name, at) => /^[\w.@+:-]+$/.test(name) && !(at === names.length - 1 ? /^\./ : /^\.$/).test(name),
  )
    ? undefined
    : "can only have letters, digits and _ . @ + : - between single slashes, and the file's name can't start with a dot"
}

/** Returns why Drover won't write a file to this path on a host with this k3s config, or undefined. */
export const fileDestinationError = (path: string, config: K3sConfig = {}): string | undefined => {
  const malformed = formError(path)
  if (malformed !== undefined) return malformed
  const real = standardPathOf(path, config)
  const folder = destinationFolderOf(real)
  if (folder === undefined)
    return `must be in ${K3S_CONFIG_FOLDER}, or a drop-in of the kubelet or containerd in ${componentConfigFolderOf(config)}`
  if (real === config['write-kubeconfig']) return "is k3s's admin kubeconfig: choose another name"
  const refusals = folder === K3S_CONFIG_FOLDER ? CONFIG_FOLDER_REFUSALS : COMPONENT_FOLDER_REFUSALS
  return refusals.find(([pattern]) => pattern.test(relativePathIn(real, folder) ?? ''))?.[1]
}
