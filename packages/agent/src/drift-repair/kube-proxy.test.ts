import { mkdirSync, writeFileSync } from 'node:fs'
import { createFakeHostDir, fakeHostAt, removeFakeHostDir } from '@drover/test/contracts/step/step-case.ts'
import { withHostOverrides } from '@drover/test/kit/fake-host/override-host.ts'
import { expect, it, onTestFinished } from 'vitest'
import { absolutePath } from '../host/path.ts'
import { findStalledKubeProxy, resyncKubeProxy } from './kube-proxy.ts'

const CANARY = { 'KUBE-PROXY-CANARY': '-N KUBE-PROXY-CANARY\n' }
const EMPTY = '-N KUBE-SERVICES\n'

it.each([
  ['its canary without the chain for Services', CANARY, 3],
  ['its canary and an empty chain', { ...CANARY, 'KUBE-SERVICES': EMPTY }, 3],
  ['its rules', { ...CANARY, 'KUBE-SERVICES': `${EMPTY}-A KUBE-SERVICES -j KUBE-NODEPORTS\n` }, 0],
  ['no canary, as right after a flush or in another proxy mode', {}, 0],
])(
  'kube-proxy is made to resync only if it has stalled: it has %s',
  async (_what, chains: Record<string, string>, count) => {
    const root = createFakeHostDir()
    onTestFinished(() => removeFakeHostDir(root))
    for (const folder of ['run/flannel', 'sys/class/net/cni0'])
      mkdirSync(`${root}/${folder}`, { recursive: true })
    writeFileSync(`${root}/run/flannel/subnet.env`, 'FLANNEL_NETWORK=10.42.0.0/16\n')
    const ok = { code: 0, stdout: '', stderr: '', timedOut: false }
    const changes: string[] = []
    const host = withHostOverrides(fakeHostAt(root), {
      tools: {
        has: async () => true,
        which: async () => absolutePath('/usr/bin/firewall-cmd'),
        read: async (_tool, args) => {
          const stdout = chains[String(args.at(-1))] ?? ''
          return { ...ok, code: stdout === '' ? 1 : 0, stdout }
        },
        change: async (tool, _args, input) => (changes.push(`${tool} ${String(input)}`), ok),
      },
    })
    await resyncKubeProxy(host, await findStalledKubeProxy(host))
    const deletions = ['filter', 'nat', 'mangle'].map(
      (table) => `iptables-restore *${table}\n-X KUBE-PROXY-CANARY\nCOMMIT\n`,
    )
    expect(changes).toEqual(deletions.slice(0, count))
  },
)
