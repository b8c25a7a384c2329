import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { skipWithoutWorkloads } from './drover/example-specs.ts'
import { kubectl } from './drover/pods.ts'
import { openQuickStart, type QuickStart } from './drover/quick-start.ts'
import { awaitStatus } from './drover/sick-shop.ts'
import { GUEST_TIMEOUT_MS } from './guest/quick-start-tests.ts'
import { leakingPodOn } from './sickness.ts'
import { skipOrFail } from './skip-or-fail.ts'

const SPEC = `servers: { names: [one] }
agents: { names: [small] }
options: { disable: [traefik, metrics-server, servicelb, coredns, local-storage] }
reserveMemory: true
`

describe.skipIf(skipOrFail() || skipWithoutWorkloads('guest-memory'))(
  'an agent with 1 GB and its own kernel',
  { timeout: GUEST_TIMEOUT_MS },
  () => {
    let tour: QuickStart

    beforeAll(async () => {
      const hosts = [{ name: 'one' }, { name: 'small', guest: { cpus: 1, memoryMb: 1024 } }]
      tour = await openQuickStart({ name: 'guest-memory', hosts })
      const spec = `cluster: home\nk3s: { version: ${tour.k3s.version}, origin: cache }\n${SPEC}`
      writeFileSync(join(tour.laptop.home, 'drover/home.yaml'), spec)
      await tour.type(`${tour.blocks.install}\n${tour.blocks.up} --yes`)
      await awaitStatus(tour, /^home is healthy/)
    }, GUEST_TIMEOUT_MS)
    afterAll(() => tour.close())

    test('protects the memory of its services', async () => {
      const guest = tour.lab.host('small')
      process.stdout.write(
        await guest.must('grep -E "^(MemTotal|MemAvailable|AnonPages|Mapped):" /proc/meminfo'),
      )
      expect(Number(await guest.must('cat /sys/fs/cgroup/system.slice/memory.min'))).toBe(384 * 2 ** 20)
      expect(await guest.must('grep cgroup2 /proc/mounts')).toContain('memory_recursiveprot')
    })

    test('evicts a pod that leaks, and the status names it, without a restart of k3s', async () => {
      const server = tour.lab.host('one')
      const guest = tour.lab.host('small')
      const k3sStart = () => guest.must('systemctl show k3s-agent -p InvocationID')
      const before = await k3sStart()
      // A faster leak can fill the memory between two of the kubelet's checks, and then the kernel kills the pod.
      await kubectl(server, ['apply', '-f', '-'], leakingPodOn(guest, 3))
      process.stdout.write(`${JSON.stringify(await awaitStatus(tour, /small.*memory[^]*default\/leak/))}\n`)
      await expect
        .poll(() => kubectl(server, ['get', 'pod', 'leak', '-o', 'jsonpath={.status.reason}']), {
          timeout: 600_000,
          interval: 5000,
        })
        .toBe('Evicted')
      expect(await k3sStart()).toBe(before)
    })
  },
)
