import { expect, it, onTestFinished } from 'vitest'
import { openLab } from './lab.ts'
import { CAN_SICKEN_HOSTS, limitMemory } from './sickness.ts'
import { skipOrFail } from './skip-or-fail.ts'

it.skipIf(skipOrFail() || !CAN_SICKEN_HOSTS)("a host's memory stays limited after a power cut", async () => {
  const lab = await openLab({ name: `sickness-${process.pid}`, hosts: [{ name: 'one' }] })
  onTestFinished(() => lab.close())
  const host = lab.host('one')
  await limitMemory(lab, host, 256)
  await host.powerCut()
  await host.boot()
  expect(await host.must('head -n 1 /proc/meminfo')).toMatch(/ 262144 kB/)
  expect(await host.must('cat /sys/fs/cgroup/memory/memory.limit_in_bytes')).toMatch(/^268435456\b/)
})
