import { readdir } from 'node:fs/promises'
import { readText } from './read-text.ts'

const FOLDER = 'net/ipv6/conf'
const MAX_INTERFACES = 32

/** Each pod has an interface, and none of them gets router advertisements. */
const IGNORED = /^(?:(?:all|default|lo)$|veth|cali|lxc|cni|flannel)/

/** Reads `accept_ra` of the host's interfaces. The names have slashes, because an interface's may have dots. */
export const readAcceptRa = async (): Promise<readonly (readonly [sysctl: string, value: number])[]> => {
  const interfaces = await readdir(`/proc/sys/${FOLDER}`).catch(() => [])
  return Promise.all(
    interfaces
      .filter((name) => !IGNORED.test(name))
      .slice(0, MAX_INTERFACES)
      .map((name) => `${FOLDER}/${name}/accept_ra`)
      .map(async (sysctl) => [sysctl, Number((await readText(`/proc/sys/${sysctl}`, 64)) ?? 'NaN')] as const),
  )
}
