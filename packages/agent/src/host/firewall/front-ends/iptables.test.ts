import { mkdirSync, writeFileSync } from 'node:fs'
import { EXAMPLE_RULESET, SAVED_IPTABLES } from '@drover/protocol'
import { createFakeHostDir, fakeHostAt, removeFakeHostDir } from '@drover/test/contracts/step/step-case.ts'
import { installSimUfw } from '@drover/test/kit/fake-host/sim-ufw.ts'
import { expect, it, onTestFinished } from 'vitest'

const hostWithRules = async (isEnabled: boolean) => {
  const root = createFakeHostDir()
  onTestFinished(() => removeFakeHostDir(root))
  for (const folder of ['iptables', 'systemd/system']) mkdirSync(`${root}/etc/${folder}`, { recursive: true })
  writeFileSync(`${root}/etc/iptables/rules.v4`, '*filter\n-A INPUT -j REJECT\nCOMMIT\n')
  writeFileSync(`${root}/etc/systemd/system/netfilter-persistent.service`, '[Service]\n')
  const host = fakeHostAt(root)
  await host.units.reload()
  if (isEnabled) await host.units.enable('netfilter-persistent')
  return { root, firewall: host.firewall }
}

it('saved rules that reject by default can be merged, and are no value of the released field frontEnd', async () => {
  const { firewall } = await hostWithRules(true)
  expect(await firewall.inCharge()).toEqual({ evidence: SAVED_IPTABLES, isMergeable: true, frontEnd: null })
  expect(await firewall.compare([EXAMPLE_RULESET])).toBe('lacking')
  expect(await firewall.compare([])).toBeNull()
})

it('saved rules can be merged together with ufw', async () => {
  const { root, firewall } = await hostWithRules(true)
  installSimUfw(root)
  expect(await firewall.inCharge()).toMatchObject({ isMergeable: true, frontEnd: 'ufw' })
})

it('a rules file that nothing loads is left alone', async () => {
  const { firewall } = await hostWithRules(false)
  expect([await firewall.inCharge(), await firewall.compare([EXAMPLE_RULESET])]).toEqual([null, null])
})
