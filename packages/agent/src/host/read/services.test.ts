import { expect, test } from 'vitest'
import type { HostReader } from '../host.ts'
import type { UnitState } from '../units.ts'
import { createKubeReader } from '../kube.ts'
import { isK3sUp } from './services.ts'

const unit = (active: string, sub: string): UnitState =>
  ({ load: 'loaded', active, sub, enabled: true, restarts: 0, invocation: 'i' }) as unknown as UnitState
const host = (flannel: boolean, healthz: string | null, containerd: string | null = null): HostReader =>
  ({
    files: { has: async () => flannel, text: async () => containerd },
    kube: createKubeReader(async () =>
      healthz === null ? null : { status: healthz === 'ok' ? 200 : 500, body: healthz },
    ),
  }) as unknown as HostReader

test('treats k3s as up when its unit is active, in either role', async () => {
  expect(await isK3sUp(host(false, null), 'server', unit('active', 'running'))).toBe(true)
  expect(await isK3sUp(host(false, null), 'agent', unit('active', 'running'))).toBe(true)
})

test('treats an activating k3s agent as up once the kubelet is healthy and flannel has a subnet', async () => {
  expect(await isK3sUp(host(true, 'ok'), 'agent', unit('activating', 'start'))).toBe(true)
  expect(await isK3sUp(host(false, 'ok'), 'agent', unit('activating', 'start'))).toBe(false)
  expect(await isK3sUp(host(true, 'etcd failed'), 'agent', unit('activating', 'start'))).toBe(false)
  expect(await isK3sUp(host(true, null), 'agent', unit('activating', 'start'))).toBe(false)
})

test('treats an activating k3s agent without flannel as up, although it has no CNI yet', async () => {
  const isUpWith = (config: string) =>
    isK3sUp(host(false, 'ok', config), 'agent', unit('activating', 'start'))
  expect(await isUpWith('version = 3')).toBe(true)
  expect(await isUpWith('conf_dir = "/var/lib/rancher/k3s/agent/etc/cni/net.d"')).toBe(false)
})

test("a healthy kubelet doesn't make a starting server or a crash-looping agent count as up", async () => {
  expect(await isK3sUp(host(true, 'ok'), 'server', unit('activating', 'start'))).toBe(false)
  expect(await isK3sUp(host(true, 'ok'), 'agent', unit('activating', 'auto-restart'))).toBe(false)
})
