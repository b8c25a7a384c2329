import type { K3sConfig } from '../k3s/config.ts'
import type { ClusterSpec } from '../resources/cluster-spec.ts'
import { itemsOf, optionNameOf, parseSetting, settingNameOf } from './options/option-names.ts'

/** Settings whose value names one machine. */
const OF_ONE_MACHINE =
  /^(?:node-(?:external-ip|external-dns|internal-dns)|advertise-address|kubelet-arg:provider-id)=|^(?:[\w-]+:)?(?:node-ip|address|[\w-]*bind-address)=(?!0\.0\.0\.0|127\.|\[?::)/

const portableOptions = (options: K3sConfig): K3sConfig =>
  Object.fromEntries(
    Object.entries(options).flatMap(([key, value]) => {
      const items = itemsOf(value)
      const portable = items.filter((item) => {
        const setting = parseSetting(optionNameOf(key), item)
        return !OF_ONE_MACHINE.test(`${settingNameOf(setting)}=${setting.value}`)
      })
      if (portable.length === items.length) return [[key, value]]
      return portable.length === 0 ? [] : [[key, portable]]
    }),
  )

/**
 * Gives a replacement the old host's entry under `nodes`, except for its addresses and names. What the
 * replacement has there already stays.
 */
export const moveHostSettings = (
  spec: ClusterSpec,
  name: string,
  replacement: string | undefined,
): ClusterSpec => {
  const { [name]: old, ...others } = spec.nodes ?? {}
  if (old === undefined || replacement === undefined || replacement === name) return spec
  const { address: _address, interface: _interface, nodeName: _nodeName, options = {}, ...portable } = old
  const own = others[replacement] ?? {}
  const merged = { ...portableOptions(options), ...own.options }
  const entry = { ...portable, ...own, ...(Object.keys(merged).length === 0 ? {} : { options: merged }) }
  return { ...spec, nodes: Object.keys(entry).length === 0 ? others : { ...others, [replacement]: entry } }
}
