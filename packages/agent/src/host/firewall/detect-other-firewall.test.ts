import { mkdirSync, writeFileSync } from 'node:fs'
import { createFakeHostDir, fakeHostAt, removeFakeHostDir } from '@drover/test/contracts/step/step-case.ts'
import { withHostOverrides } from '@drover/test/kit/fake-host/override-host.ts'
import { expect, it, onTestFinished } from 'vitest'

/** Detects on a host with legacy tables, where only the listed tools exist and print these rules. */
const detectWith = (outputs: Record<string, string>) => {
  const root = createFakeHostDir()
  onTestFinished(() => removeFakeHostDir(root))
  mkdirSync(`${root}/proc/net`, { recursive: true })
  writeFileSync(`${root}/proc/net/ip_tables_names`, 'filter\nnat\n')
  const tools = {
    has: async (tool: string) => tool in outputs,
    read: async (tool: string) => ({ code: 0, stdout: outputs[tool] ?? '', stderr: '', timedOut: false }),
  }
  return withHostOverrides(fakeHostAt(root), { tools }).firewall.inCharge()
}

it("k3s's own legacy rules are no firewall on a host without iptables", async () => {
  const rules = '*filter\n:INPUT ACCEPT [0:0]\n-A INPUT -j KUBE-FIREWALL\nCOMMIT\n'
  expect(await detectWith({ 'k3s/iptables-legacy-save': rules })).toBeNull()
})

it("k3s's bundled tool finds another firewall's legacy rules", async () => {
  expect(
    await detectWith({ 'k3s/iptables-legacy-save': '*filter\n:INPUT DROP [0:0]\nCOMMIT\n' }),
  ).toMatchObject({
    evidence: expect.stringContaining(':INPUT DROP') as string,
  })
})

it('the legacy tables that an uninstalled k3s has left are no firewall', async () => {
  expect(await detectWith({})).toBeNull()
})
