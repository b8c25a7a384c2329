import { absolutePath } from '../../host/path.ts'
import type { ReadOnlyTool, RunResult } from '../../host/tools.ts'
import type { K3sContext } from '../check.ts'

const PROXY_MODE_URL = 'http://127.0.0.1:10249/proxyMode'

/** Runs the host's tool or k3s's bundled one, whichever k3s uses. Null if there is neither. */
const runAsK3sWould = async (
  { host: { tools }, settings }: K3sContext,
  name: 'iptables' | 'ip6tables' | 'nft',
  args: readonly string[],
): Promise<RunResult | null> => {
  const both: readonly ReadOnlyTool[] = [name, `k3s/${name}`]
  for (const tool of settings['prefer-bundled-bin']?.[0] === 'true' ? both.toReversed() : both)
    if (await tools.has(tool)) return tools.read(tool, args)
  return null
}

const lacksIptablesRules = async (context: K3sContext, family: 4 | 6): Promise<boolean> => {
  const list = (chain: string) =>
    runAsK3sWould(context, family === 4 ? 'iptables' : 'ip6tables', ['-t', 'nat', '-S', chain])
  const output = await list('OUTPUT')
  if (output?.code !== 0) return false
  if (!output.stdout.includes('-j KUBE-SERVICES')) return true
  const services = await list('KUBE-SERVICES')
  return services?.code === 0 && !services.stdout.includes('-j KUBE-SVC-')
}

const lacksNftablesRules = async (context: K3sContext): Promise<boolean> => {
  const tables = await runAsK3sWould(context, 'nft', ['list', 'tables'])
  return tables?.code === 0 && !tables.stdout.includes(' kube-proxy')
}

/**
 * True only if kube-proxy runs on this host and its rules were seen to be missing, because the next apply
 * restarts k3s for that. kube-proxy may be disabled or replaced, which an agent's own settings don't show.
 */
export const lacksServiceRules = async (context: K3sContext, family: 4 | 6): Promise<boolean> => {
  const mode = (await context.probes.request({ url: PROXY_MODE_URL, timeoutMs: 2_000 }))?.body
  if (mode === 'iptables') return lacksIptablesRules(context, family)
  if (mode === 'nftables') return lacksNftablesRules(context)
  if (mode !== 'ipvs') return false
  return (await context.host.files.text(absolutePath('/proc/net/ip_vs')))?.includes('\nTCP ') === false
}
