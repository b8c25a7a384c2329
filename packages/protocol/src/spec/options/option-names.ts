// The spellings of option names and component arguments that mean the same to k3s or to a person.
import type { ConfigValue, K3sConfig } from '../../k3s/config.ts'

/** The other names of k3s flags. */
export const FLAG_ALIASES: ReadonlyMap<string, string> = new Map([
  ['c', 'config'],
  ['d', 'data-dir'],
  ['i', 'node-ip'],
  ['kube-cloud-controller-arg', 'kube-cloud-controller-manager-arg'],
  ['kube-controller-arg', 'kube-controller-manager-arg'],
  ['l', 'log'],
  ['o', 'write-kubeconfig'],
  ['s', 'server'],
  ['t', 'token'],
])

/** Removes dashes in front, a value, and the `+` or `-` that appends or prepends. */
const bareName = (written: string): string =>
  (/^[\s-]*([^=\s]*)/.exec(written)?.[1] ?? '')
    .replace(/(?<![+-])[+-]+$/, '')
    .toLowerCase()
    .replaceAll('_', '-')

/** Returns the option that a key means, such as `token` for `-t`, `--Token` or `token+`. */
export const optionNameOf = (key: string): string => FLAG_ALIASES.get(bareName(key)) ?? bareName(key)

/** True for a key such as `kubelet-arg+`, which adds to a list instead of replacing it. */
export const isAppendingKey = (key: string): boolean => key.endsWith('+')

/** Returns a key in the one spelling that specs store. */
export const canonicalOptionKey = (key: string): string =>
  /[=\s]/.test(key) ? key : `${optionNameOf(key)}${isAppendingKey(key) ? '+' : ''}`

/** One value of an option, or one argument of a component, whose flag is then in `flag`. */
export type OptionSetting = { readonly option: string; readonly flag: string | null; readonly value: string }

/** Reads one item of an option's value. An argument without a value is `true`, as in k3s. */
export const parseSetting = (option: string, item: string): OptionSetting => {
  if (!option.endsWith('-arg')) return { option, flag: null, value: item }
  const at = item.indexOf('=')
  return { option, flag: bareName(item), value: at < 0 ? 'true' : item.slice(at + 1) }
}

export const itemsOf = (value: ConfigValue | undefined): readonly string[] => [value ?? []].flat().map(String)

/** Lists every value and argument of a config, whatever the spelling of its keys. */
export const settingsIn = (config: K3sConfig): readonly OptionSetting[] =>
  Object.entries(config).flatMap(([key, value]) =>
    itemsOf(value).map((item) => parseSetting(optionNameOf(key), item)),
  )

/** Names a setting without its value, such as `docker` or `kubelet-arg:root-dir`. */
export const settingNameOf = ({ option, flag }: OptionSetting): string =>
  flag === null ? option : `${option}:${flag}`
