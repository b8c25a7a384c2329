import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { DROVER_LAYOUT, KUBELET_SYSCTLS, sysctlEntries } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { runCommand } from '../command.ts'
import { openLab, type Lab } from '../lab.ts'
import { skipOrFail } from '../skip-or-fail.ts'
import {
  bundleStepRunner,
  executeOrder,
  createClusterCredentials,
  type StepTestHost,
  prepareStepTestHost,
  writeSignedOrder,
} from './order-host.ts'

/**
 * Initial sysctls that differ from the kubelet's, so that the step has something to set and restore. The lab
 * restores this machine's own values afterwards.
 */
const INITIAL_SYSCTLS = {
  'vm.overcommit_memory': 0,
  'vm.panic_on_oom': 0,
  'kernel.panic': 7,
  'kernel.panic_on_oops': 0,
} as const
const LAB_COMMAND = fileURLToPath(new URL('../main.ts', import.meta.url))
const NAMES = sysctlEntries(INITIAL_SYSCTLS).map(([name]) => name)

describe.skipIf(skipOrFail())('sysctl.set on a systemd host', () => {
  let lab: Lab
  let one: StepTestHost

  const writeSysctls = async (values: typeof INITIAL_SYSCTLS): Promise<void> => {
    for (const [name, value] of sysctlEntries(values))
      await one.host.must(`echo ${String(value)} >/proc/sys/${name.replaceAll('.', '/')}`)
  }
  const values = async (): Promise<Record<string, number>> => {
    const text = await one.host.must(
      `cat ${NAMES.map((name) => `/proc/sys/${name.replaceAll('.', '/')}`).join(' ')}`,
    )
    const read = text.trim().split('\n')
    return Object.fromEntries(NAMES.map((name, index) => [name, Number(read[index])]))
  }
  const set = async () =>
    executeOrder(one, await writeSignedOrder(one, 'sysctl.set', { params: { values: KUBELET_SYSCTLS } }))

  beforeAll(async () => {
    lab = await openLab({ name: `sysctl-${String(process.pid)}`, hosts: [{ name: 'one', node: true }] })
    one = await prepareStepTestHost(lab.host('one'), createClusterCredentials(), await bundleStepRunner())
    await writeSysctls(INITIAL_SYSCTLS)
  })
  afterAll(() => lab.close())

  it("the sysctl.set step sets the kubelet's sysctls and saves their previous values", async () => {
    expect(await set()).toMatchObject({
      type: 'DONE',
      result: { changed: ['vm.overcommit_memory', 'kernel.panic', 'kernel.panic_on_oops'] },
    })
    expect(await values()).toEqual(KUBELET_SYSCTLS)
    expect(JSON.parse(await one.host.readFile(DROVER_LAYOUT.sysctlBefore))).toEqual(INITIAL_SYSCTLS)
    expect(
      await one.host.must(`stat -c '%a %U' ${DROVER_LAYOUT.sysctlFile} ${DROVER_LAYOUT.sysctlBefore}`),
    ).toBe('644 root\n644 root\n')
    expect(await set()).toMatchObject({ type: 'DONE', result: { changed: [] } })
  })

  it('systemd reapplies the sysctls at boot', async () => {
    await one.host.powerCut()
    await lab.router.exec(['sh', '-c', 'echo 7 >/proc/sys/kernel/panic']) // Change a value by hand so that the boot has something to set. The host shares this machine's kernel, so a power cut doesn't reset its sysctls.
    await one.host.boot()
    expect(await values()).toEqual(KUBELET_SYSCTLS)
  })

  it('k3s.uninstall restores the previous sysctls and removes 90-drover.conf and sysctl-before.json', async () => {
    const params = {
      role: 'server' as const,
      cluster: 'home' as never,
      request: 'req-aaaaaaaaaaaaaaaa' as never,
    }
    const removed = [
      'sysctl vm.overcommit_memory',
      'sysctl kernel.panic',
      'sysctl kernel.panic_on_oops',
      DROVER_LAYOUT.sysctlFile,
      DROVER_LAYOUT.sysctlBefore,
    ]
    expect(await executeOrder(one, await writeSignedOrder(one, 'k3s.uninstall', { params }))).toMatchObject({
      type: 'DONE',
      result: { removed: expect.arrayContaining(removed) as unknown },
    })
    expect(await values()).toEqual(INITIAL_SYSCTLS)
    expect(await one.host.sh(`ls ${DROVER_LAYOUT.sysctlFile} ${DROVER_LAYOUT.sysctlBefore}`)).toMatchObject({
      code: 2,
    })
  })

  it('the k3s-uninstall.sh script also restores the previous sysctls', async () => {
    expect(await set()).toMatchObject({ type: 'DONE' })
    const { renderUninstallScript } =
      await import('../../../packages/agent/src/core/k3s/install/uninstall-script.ts')
    await one.host.writeFile('/usr/local/bin/k3s-uninstall.sh', renderUninstallScript('server'), 0o755)
    await one.host.must('k3s-uninstall.sh')
    expect(await values()).toEqual(INITIAL_SYSCTLS)
    expect(await one.host.sh(`ls ${DROVER_LAYOUT.sysctlFile} ${DROVER_LAYOUT.sysctlBefore}`)).toMatchObject({
      code: 2,
    })
  })
})

// This suite changes machine-wide sysctls, like the one above. Both are in one file so that they never run at
// the same time.
describe.skipIf(skipOrFail())("sysctls that aren't namespaced", () => {
  it('machine-wide sysctls that a lab host changed are restored when the last lab closes', async () => {
    const values = () =>
      ['fs/inotify/max_user_instances', 'kernel/panic'].map((key) => readFileSync(`/proc/sys/${key}`, 'utf8'))
    const isAlone = async () =>
      (await runCommand([process.execPath, LAB_COMMAND, 'status'])).stdout.includes('machine: none')
    const wasAlone = await isAlone()
    const before = values()
    const lab = await openLab({ name: `machine-${String(process.pid)}`, hosts: [{ name: 'one' }] })
    try {
      await lab.host('one').must('echo 11 >/proc/sys/kernel/panic')
      expect(values()).toEqual(['8192\n', '11\n'])
    } finally {
      await lab.close()
    }
    // Check only if no other lab was open, because the values are restored only when the last lab closes.
    const after = wasAlone && (await isAlone()) ? values() : before
    expect(after).toEqual(before)
  })
})
