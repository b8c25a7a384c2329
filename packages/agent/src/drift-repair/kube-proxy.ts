// kube-proxy doesn't retry if firewalld flushes iptables again while kube-proxy is recreating its chains. The
// host's pods then can't reach any Service until a Service changes or an hour has passed.
import type { HostReader, HostWriter } from '../host/host.ts'
import { type NatChain, readNatChain } from '../host/read/nat-chain.ts'
import { podFamiliesUnderFirewalld } from './masquerade.ts'

/** kube-proxy writes all its rules again once this empty chain is gone. */
const CANARY = 'KUBE-PROXY-CANARY'

/** Returns the canary of each address family in which kube-proxy has no rules for Services. */
export const findStalledKubeProxy = async (host: HostReader): Promise<readonly NatChain[]> => {
  const canaries: NatChain[] = []
  for (const family of await podFamiliesUnderFirewalld(host)) {
    const services = await readNatChain(host, family, 'KUBE-SERVICES')
    const canary = services?.rules.includes('-A ') === false ? await readNatChain(host, family, CANARY) : null
    if (canary !== null && canary.rules !== '') canaries.push(canary)
  }
  return canaries
}

/**
 * Deletes the canary chain from each table, which makes kube-proxy rewrite its rules. The mangle table comes
 * last, because kube-proxy watches that table. A chain that is already missing isn't an error.
 */
export const resyncKubeProxy = async (host: HostWriter, canaries: readonly NatChain[]): Promise<void> => {
  for (const { tool } of canaries)
    for (const table of ['filter', 'nat', 'mangle'])
      await host.tools.change(`${tool}-restore`, ['--noflush'], `*${table}\n-X ${CANARY}\nCOMMIT\n`)
}
