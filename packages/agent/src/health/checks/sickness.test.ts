import { createHealthHost, buildKubeNode, GIB } from '@drover/test/kit/resident/health-host.ts'
import { describe, expect, it } from 'vitest'
import { createDiskSpeedCheck } from './disk-speed.ts'
import { createMemoryCheck } from './memory.ts'
import { checkNode } from './node.ts'

const PODS = '/sys/fs/cgroup/kubepods.slice'

describe('the memory of a host of 1 GB', () => {
  const openHost = (availableKb: number) => {
    const { write, context, serve } = createHealthHost()
    const clock = { now: 0 }
    const check = createMemoryCheck(() => clock.now)
    write('/proc/meminfo', `MemTotal: 1048576 kB\nMemFree: 1 kB\nMemAvailable:   ${String(availableKb)} kB\n`)
    for (const [digit, name] of [
      ['1', 'web'],
      ['9', 'leak'],
    ]) {
      const uid = `${digit.repeat(8)}-0000-0000-0000-000000000000`
      write(`/var/log/pods/shop_${name}_${uid}/0.log`, '')
      for (const file of ['memory.current', 'memory.peak'])
        write(
          `${PODS}/kubepods-besteffort.slice/kubepods-besteffort-pod${uid.replaceAll('-', '_')}.slice/${file}`,
          digit,
        )
    }
    return { write, clock, context, serve, run: async () => check(await context()) }
  }

  it.each(
    [
      [30_000, 0, 'failed', 'less than 51 MB of 1024 MB free'],
      [120_000, 40, 'failed', 'its programs are stalled, waiting for memory'],
      [120_000, 0, 'passed', 'less than a quarter of its memory is free'],
    ].map(([kb, stalled, status, text]) => ({ kb: Number(kb), stalled, status, text })),
  )('with $kb kB available and $stalled % stalled has $status', async ({ kb, stalled, status, text }) => {
    const { write, run } = openHost(kb)
    write('/proc/pressure/memory', `some avg10=90.00\nfull avg10=${stalled}.00\n`)
    expect(await run()).toMatchObject({ status, evidence: `${text}; the largest pod is shop/leak` })
  })

  it('is low when the pods have used up their share, but not if that is cached files', async () => {
    const { write, run } = openHost(500_000)
    for (const file of ['memory.max', 'memory.current']) write(`${PODS}/${file}`, String(GIB / 2))
    expect((await run()).reason).toBe('MemoryLow')
    write(`${PODS}/memory.stat`, `inactive_file ${GIB / 16}\n`)
    expect((await run()).evidence).toContain("a quarter of its pods' memory")
    write(`${PODS}/memory.stat`, `inactive_file ${GIB / 4}\n`)
    expect(await run()).toEqual({ status: 'passed' })
  })

  it("reports a kill at the limit of all pods for some minutes, and none at a container's own", async () => {
    const { write, run, clock } = openHost(500_000)
    await run()
    write('/proc/vmstat', 'oom_kill 1\n')
    expect((await run()).status).toBe('passed')
    write('/proc/vmstat', 'oom_kill 2\n')
    write(`${PODS}/memory.events.local`, 'max 9\noom 1\n')
    expect((await run()).evidence).toMatch(/OOM killer.*shop\/leak/)
    clock.now = 400_000
    expect((await run()).status).toBe('passed')
  })

  it('that is nearly used up explains a kill, unless a container has exceeded its own limit', async () => {
    const { write, run } = openHost(200_000)
    await run()
    write('/proc/vmstat', 'oom_kill 1\n')
    write(`${PODS}/memory.events`, 'oom 1\n')
    expect((await run()).status).toBe('passed')
    write('/proc/vmstat', 'oom_kill 2\n')
    expect((await run()).reason).toBe('OOMKilled')
  })

  it("in a container isn't blamed for a neighbour's kill", async () => {
    const { write, run } = openHost(200_000)
    write('/run/systemd/container', 'lxc')
    await run()
    write('/proc/vmstat', 'oom_kill 1\n')
    expect((await run()).status).toBe('passed')
    write('/sys/fs/cgroup/memory.events', 'oom_kill 2\n')
    expect((await run()).reason).toBe('OOMKilled')
  })

  it('under pressure names the largest pod, and later the evicted one', async () => {
    const { serve, context } = openHost(500_000)
    serve('/api/v1/nodes/node-1', buildKubeNode(1, [{ type: 'MemoryPressure', status: 'True' }]))
    expect((await checkNode(await context())).evidence).toBe('the largest pod is shop/leak')
    const evicted = (name: string, at: Date) => ({
      metadata: { namespace: 'shop', name },
      status: {
        message: 'The node was low on resource: memory. Threshold quantity: 100Mi',
        conditions: [{ lastTransitionTime: at.toISOString() }],
      },
    })
    serve('/api/v1/pods', { items: [evicted('long-ago', new Date(0)), evicted('gone', new Date())] })
    expect((await checkNode(await context())).evidence).toBe('it has evicted shop/gone')
  })
})

describe("a server's disk", () => {
  it("is slow while etcd's recent writes are, also after a restart of k3s", async () => {
    const { write, serve, context } = createHealthHost()
    write('/var/lib/rancher/k3s/server/db/etcd/member/snap/db', '')
    let now = 0
    const check = createDiskSpeedCheck(() => (now += 30_000))
    const after = async (seconds: number, count: number) => {
      const name = 'etcd_disk_wal_fsync_duration_seconds'
      serve('/metrics', `${name}_sum ${seconds}\n${name}_count ${count}\n`)
      return (await check(await context())).evidence
    }
    expect(await after(100, 50_000)).toBeUndefined()
    expect(await after(125, 50_050)).toContain('takes 500 ms')
    serve('/metrics', '', 503)
    expect((await check(await context())).reason).toBe('DiskSlow')
    expect(await after(8, 10)).toContain('takes 800 ms')
    expect(await after(9, 300)).toBeUndefined()
    expect(await after(39, 310)).toContain('takes 3000 ms')
    expect((await check(await context())).graceMs).toBe(10_000)
  })

  it('is timed directly on SQLite, and not on an agent', async () => {
    const { state, context } = createHealthHost()
    const check = createDiskSpeedCheck(() => 0)
    state.syncMs = 5000
    expect((await check(await context())).reason).toBe('DiskSlow')
    expect((await check(await context({ role: 'agent' }))).status).toBe('passed')
  })
})
