import { dirname, join } from 'node:path'
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { createCollectorTools } from '@drover/test/kit/fake-host/collector-tools.ts'
import { expect, it, onTestFinished } from 'vitest'
import { readContainerLimits } from './container.ts'

const createRoot = (files: Readonly<Record<string, string>>): string => {
  const root = mkdtempSync(join(tmpdir(), 'drover-container-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(root + path), { recursive: true })
    writeFileSync(root + path, text)
  }
  return root
}

const LXC = { '/run/systemd/container': 'lxc\n', '/proc/self/uid_map': '0 0 4294967295\n' }

it('reports nothing outside a container, or in one with /dev/kmsg and sysctls that it can write', async () => {
  const tools = await createCollectorTools({})
  expect(await readContainerLimits(tools, createRoot({}))).toBeNull()
  const root = createRoot({ ...LXC, '/dev/kmsg': '', '/proc/sys/kernel/panic': '0\n' })
  expect(await readContainerLimits(tools, root)).toBeNull()
})

it("reports a missing /dev/kmsg, and a sysctl with another value that can't be written", async () => {
  const root = createRoot({ ...LXC, '/proc/sys/kernel/panic_on_oops': '1\n' })
  // Not even root can open this file for writing.
  symlinkSync('/proc/sys/kernel/ostype', `${root}/proc/sys/kernel/panic`)
  expect(await readContainerLimits(await createCollectorTools({}), root)).toEqual({
    kind: 'lxc',
    kmsg: false,
    lockedSysctls: ['kernel.panic'],
  })
})

it.each([
  ['kubelet-arg: [feature-gates=KubeletInUserNamespace=true]\n', true],
  ['# kubelet-arg: [feature-gates=KubeletInUserNamespace=true]\n', false],
])('in a user namespace, config.yaml with %j allows the kubelet: %s', async (config, isAllowed) => {
  const root = createRoot({ ...LXC, '/proc/self/uid_map': '0 100000 65536\n' })
  const tools = await createCollectorTools({ '/etc/rancher/k3s/config.yaml': config })
  expect((await readContainerLimits(tools, root))?.userNamespace).toEqual({ isAllowed })
})
