// Implements `deny_options` in a host's policy.json. The host enforces the policy, and plans report denied
// settings in advance.
import type { K3sConfig } from '../../k3s/config.ts'
import { K3S_LAYOUT } from '../../k3s/paths.ts'
import { isHarmlessSetting } from './harmless-options.ts'
import { type OptionSetting, settingNameOf, settingsIn } from './option-names.ts'
import { K3S_OPTIONS } from './option-table.ts'

/** The k3s settings and the files that a step writes. */
export type StepSettings = { readonly config: K3sConfig; readonly paths: readonly string[] }

type WritingParams = {
  readonly config?: K3sConfig
  /** The settings that an adoption keeps in a separate file next to Drover's drop-in. */
  readonly kept?: K3sConfig
  readonly files?: readonly { readonly path: string }[]
}

const WRITING_STEPS: readonly string[] = ['k3s.config', 'k3s.adopt', 'k3s.to-etcd', 'k3s.merge-settings']

/** Returns what a step writes for k3s, or null if it isn't one that writes k3s's config. */
export const stepSettingsOf = (step: {
  readonly kind: string
  readonly params: object
}): StepSettings | null => {
  if (!WRITING_STEPS.includes(step.kind)) return null
  const { config, kept, files = [] }: WritingParams = step.params
  const appended = Object.entries(kept ?? {}).map(([key, value]) => [`${key}+`, value] as const)
  return { config: { ...config, ...Object.fromEntries(appended) }, paths: files.map(({ path }) => path) }
}

/** The settings that Drover writes whatever the spec says, without which no cluster would work. */
const DROVER_SETTINGS =
  /^(?:(?:agent-)?token-file|server|cluster-(?:init|cidr)|service-cidr|advertise-address|tls-san|flannel-iface|node-(?:name|ip|label|taint)|etcd-arg:(?:heartbeat-interval|election-timeout|quota-backend-bytes)|kube-proxy-arg:iptables-sync-period)=|^(?:etcd-disable-snapshots=true|write-kubeconfig-mode=0600)$/

const FILE_NAMES: readonly string[] = ['files', 'registries']

/** True for an entry that `deny_options` accepts: `*`, an option, `option:flag`, `files` or `registries`. */
export const isDeniableName = (name: string): boolean =>
  name === '*' ||
  FILE_NAMES.includes(name) ||
  Object.hasOwn(K3S_OPTIONS, name.replace(/(?<=-arg):[a-z][a-z0-9-]*$/, ''))

const isDenied = (denied: readonly string[], setting: OptionSetting): boolean => {
  const name = settingNameOf(setting)
  if (DROVER_SETTINGS.test(`${name}=${setting.value}`)) return false
  return (
    denied.includes(name) ||
    denied.includes(setting.option) ||
    (denied.includes('*') && !isHarmlessSetting(setting))
  )
}

/**
 * Returns the name under which a policy denies a file, if it does. Options with secrets are written to a
 * drop-in whose content isn't in the step's params. That drop-in could hold any option, so it is denied if
 * any option is denied.
 */
const deniedFile = (denied: readonly string[], config: K3sConfig, path: string): readonly string[] => {
  if (path.startsWith(`${K3S_LAYOUT.dropIns}/`))
    return denied.some((name) => !FILE_NAMES.includes(name)) ? ['options with secrets'] : []
  const isRegistries = path === (config['private-registry'] ?? '/etc/rancher/k3s/registries.yaml')
  const name = isRegistries ? 'registries' : 'files'
  return denied.includes(name) || denied.includes('*') ? [name] : []
}

/** Lists the settings of a step that a policy denies. `*` denies every setting that needs an admin's approval. */
export const deniedOptionsIn = (
  denied: readonly string[],
  { config, paths }: StepSettings,
): readonly string[] =>
  denied.length === 0
    ? []
    : [
        ...new Set([
          ...settingsIn(config)
            .filter((setting) => isDenied(denied, setting))
            .map(settingNameOf),
          ...paths.flatMap((path) => deniedFile(denied, config, path)),
        ]),
      ]
