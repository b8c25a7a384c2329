// kube-proxy doesn't retry if firewalld flushes iptables again while it recreates its chains. The host's pods
// then reach no Service until one changes, or for an hour.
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

/** kube-proxy watches the table mangle, so that comes last. A chain that is gone already is no error. */
export const resyncKubeProxy = async (host: HostWriter, canaries: readonly NatChain[]): Promise<void> => {
  for (const { tool } of canaries)
    for (const table of ['filter', 'nat', 'mangle'])
      await host.tools.change(`${tool}-restore`, ['--noflush'], `*${table}\n-X ${CANARY}\nCOMMIT\n`)
}
