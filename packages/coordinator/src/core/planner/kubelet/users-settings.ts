import type { ClusterSpec, HostView, Role } from '@drover/protocol'
import { isUsersKubeletDropIn, type KubeletSetting, kubeletSettingsIn } from '@drover/protocol/files'
import { k3sOptionsFor, specFilesFor } from '@drover/protocol/spec'
import { kubeletArgOf } from '@drover/protocol/systems'

/** A kubelet setting of the user's, and the file or argument that has it. */
type UsersSetting = { readonly name: string; readonly source: string }

/** An argument replaces the whole setting, so `kube-reserved=cpu=1` also drops a file's memory. */
const ARGUMENTS: readonly (readonly [string, KubeletSetting, RegExp])[] = [
  ['kube-reserved', 'kubeReserved', /^/],
  ['system-reserved', 'systemReserved', /memory/],
  ['eviction-hard', 'evictionHard', /^/],
  ['enforce-node-allocatable', 'enforceNodeAllocatable', /^(?!.*pods)/],
  ['feature-gates', 'GracefulNodeShutdown', /\bGracefulNodeShutdown=false/],
]

/** k3s copies the files that `config=` and `config-dir=` name into its drop-ins. */
export const isReadByKubelet = (path: string, args: unknown): boolean => {
  const folder = kubeletArgOf(args, 'config-dir')
  return (
    isUsersKubeletDropIn(path) ||
    path === kubeletArgOf(args, 'config') ||
    (folder !== undefined && path.startsWith(folder) && path.endsWith('.conf'))
  )
}

/** Lists the settings in a host's kubelet arguments, its files from the spec, and those written by hand. */
export const usersKubeletSettings = (
  spec: ClusterSpec,
  host: HostView,
  role: Role,
): readonly UsersSetting[] => {
  const options = k3sOptionsFor(spec, role, host.name)
  const args = options['kubelet-arg']
  const byHand = Object.entries(host.measured?.value.traits?.k3sFiles?.files ?? {})
    .filter(([path]) => isReadByKubelet(path, args) && host.own.config?.files?.[path] === undefined)
    .map(([path, { kubelet = [] }]) => [path, kubelet] as const)
  const fromSpec = specFilesFor(spec, { role, name: host.name, options })
    .filter(({ path }) => isReadByKubelet(path, args))
    .map(({ path, content }) => [path, kubeletSettingsIn(content)] as const)
  return [
    ...[...new Map([...byHand, ...fromSpec])].flatMap(([source, names]) =>
      names.map((name) => ({ name, source })),
    ),
    ...ARGUMENTS.flatMap(([flag, name, pattern]) => {
      const value = kubeletArgOf(args, flag)
      return value !== undefined && pattern.test(value) ? { name, source: `kubelet-arg ${flag}` } : []
    }),
  ]
}
