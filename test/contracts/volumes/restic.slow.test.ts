import { execFileSync } from 'node:child_process'
import { hash, randomBytes } from 'node:crypto'
import {
  globSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { basename, join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { drillVolumes } from '../../../packages/coordinator/src/backups/drills/drill-volumes.ts'
import { abandonOrder } from '../../../packages/coordinator/src/hosts/orders/expire-orders.ts'
import { callApi } from '../../kit/coordinator/call-api.ts'
import { runStateOf } from '../../kit/coordinator/drive.ts'
import { restartCoordinatorWith } from '../../kit/coordinator/restore-backup.ts'
import { passwordOfHome } from '../../kit/coordinator/volume-host.ts'
import { useVolumeSite } from '../../kit/coordinator/volume-site.ts'
import { findRestic } from '../../kit/restic.ts'
import { STORAGE } from '../step/volume-cases.ts'
import { volumeStatesOf } from '../../../packages/coordinator/src/backups/volumes/volume-state.ts'

const restic = findRestic()

describe.skipIf(restic === null || process.getuid() !== 0)('volume backups with a real restic', () => {
  const site = useVolumeSite(restic)
  const { fixture, apply, backUp, runUntil, volume } = site
  const storage = () => site.roots['node-2'] + STORAGE
  const write = (name: string, content: string | Buffer) =>
    writeFileSync(join(storage(), 'data', name), content)
  const packs = (folder = site.repository()) =>
    globSync(`${folder}/**/data/*/*`).toSorted((a, b) => statSync(b).size - statSync(a).size)
  const damage = (path: string) => writeFileSync(path, readFileSync(path).fill(0, 1000, 2000))
  const check = (folder = site.repository()) =>
    execFileSync(restic, ['-r', folder, '--no-cache', '--no-lock', 'check', '--read-data'], {
      input: passwordOfHome(fixture.coordinator),
      stdio: 'pipe',
    })
  const volumes = () => [...volumeStatesOf(fixture.coordinator.context.state).values()][0]
  const turnOn = async (settings = "{ schedule: '0 */6 * * *' }") => {
    await apply(`volumeBackups: ${settings}`)
    await runUntil(async () => (await volume()).state === 'saved')
    await site.awaitCopies()
  }
  const dumpWith = (dump: string) =>
    `{ claims: [{ name: data, mode: dump, restore: cat, dump: ${JSON.stringify(dump)} }] }`

  /** Returns the restored folder, or undefined if the run needs attention. */
  const restore = async (as: string) => {
    fixture.admin = await fixture.coordinator.token('admin')
    await fixture.approve(
      await site.api('POST /api/v1/clusters/home/volumes/restore', { claims: ['shop/data'], as }),
    )
    await runUntil(() => ['done', 'asking'].includes(runStateOf(fixture.coordinator)))
    return globSync(`${storage()}/*_shop_${as}`)[0]
  }
  const drill = async () => {
    const { context } = fixture.coordinator
    let verdict: unknown
    void drillVolumes({
      context,
      cluster: context.state.clusters.get('home'),
      signal: new AbortController().signal,
    }).then((ended) => (verdict = ended))
    await runUntil(() => verdict)
    return verdict
  }

  it('an admin gets a file and a folder of an older backup, whatever their names, and nobody else does', async () => {
    const name = '-a *[1] "ü"'
    mkdirSync(join(storage(), 'data', name))
    write(`${name}/${name}`, 'first')
    await turnOn()
    const [{ id }] = (await volume()).backups
    rmSync(join(storage(), 'data', name), { recursive: true })
    write('other', 'second')
    await backUp()
    const get = async (route: string, path: string, role: 'admin' | 'operator' = 'admin') => {
      const query = String(new URLSearchParams({ path, backup: String(id) }))
      const token = await fixture.coordinator.token(role)
      return callApi(fixture.coordinator, `GET /api/v1/clusters/home/volumes/shop/data/${route}?${query}`, {
        token,
      })
    }
    expect((await get('files', name)).json).toMatchObject({ files: [{ path: `${name}/${name}`, bytes: 5 }] })
    expect((await get('download', `/${name}/${name}`)).text).toBe('first')
    const input = (await get('download', name)).text
    expect(execFileSync('tar', ['xO'], { input, encoding: 'utf8' })).toBe('first')
    const refusals = [
      get('download', 'other'),
      get('files', '', 'operator'),
      get('download', name, 'operator'),
    ]
    expect((await Promise.all(refusals)).map(({ status }) => status)).toEqual([404, 403, 403])
  })

  it('a host ends a restic that hangs, once the coordinator has ended its order', async () => {
    await turnOn()
    site.before = ({ kind, id }) => kind === 'volume.backup' && abandonOrder(fixture.coordinator.context, id)
    await apply(`volumeBackups: ${dumpWith('sleep 600')}`)
    // The host's steps run within this call, so it returns only once restic has ended.
    await runUntil(async () => (await volume()).state === 'failed')
    expect((await volume()).backups).toHaveLength(1)
  })

  it('a dump is restored byte for byte, and one that fails, is cut off or is empty stores no snapshot', async () => {
    await turnOn(dumpWith('seq 100000'))
    const { backups } = await volume()
    for (const [dump, reason] of [
      ['seq 100000; echo broken >&2; exit 3', 'broken'],
      ['seq 100000; false; seq 10', 'command in the pod failed'],
      ['seq 100000; kill -9 $$', 'command in the pod failed'],
      ['true', 'printed nothing'],
    ]) {
      await apply(`volumeBackups: ${dumpWith(dump)}`)
      expect(await backUp()).toMatchObject({
        state: 'failed',
        reason: expect.stringContaining(reason) as string,
        backups,
      })
    }
    site.kubectlFilter = 'head -c 5000'
    await apply(`volumeBackups: ${dumpWith('seq 100000')}`)
    expect((await backUp()).reason).toContain('cut off after 5000 bytes')
    expect(readdirSync(join(site.repository(), 'snapshots'))).toHaveLength(1)
    expect(readFileSync(join(await restore('copy'), 'dump'))).toEqual(execFileSync('seq', ['100000']))
  })

  it('restic runs at the lowest priority', async () => {
    const pid = '$(pgrep -f "^/restic backup")'
    await turnOn(dumpWith(`until [ -n "${pid}" ]; do :; done; ps -o ni= -p ${pid}; ionice -p ${pid}`))
    expect(readFileSync(join(await restore('copy'), 'dump'), 'utf8')).toMatch(/^ *19\nbest-effort: prio 7\n$/)
  })

  it("a link is stored as a link, and none of the host's files are", async () => {
    symlinkSync('/etc', join(storage(), 'data/etc'))
    write('file', 'text')
    await turnOn()
    expect((await volume()).backups[0].bytes).toBe(4)
    expect(await drill()).toEqual({ volume: 'shop/data' })
  })

  it('a drill restores files whatever their names', async () => {
    const names = ['.hidden', 'Der Film (1999) [HD].mkv', 'ü*?\\$HOME', ' a,b\n']
    for (const name of names) write(name, name)
    await turnOn()
    expect(await drill()).toEqual({ volume: 'shop/data' })
    const results = [...fixture.coordinator.context.state.orders.values()]
      .filter(({ kind }) => kind === 'volume.drill')
      .map(({ state }) => state)
    expect(results).toMatchObject([{ result: { files: names.length } }])
  })

  it("a prune frees space everywhere, despite an interrupted prune's lock and an interrupted backup's files", async () => {
    write('old', randomBytes(3_000_000))
    await turnOn('{ keep: 1, keepDaily: 0 }')
    rmSync(join(storage(), 'data/old'))
    write('new', 'text')
    await site.nextBackup()
    fixture.admin = await fixture.coordinator.token('admin')
    await site.drover('volume accept home shop/data')
    await site.drover('backup prune home --end-grace-period')
    await runUntil(async () => (await volume()).backups.length === 1)
    await site.restart(() =>
      restartCoordinatorWith(fixture, () => {
        writeFileSync(join(site.repository(), 'locks', 'a'.repeat(64)), 'stale')
        mkdirSync(join(site.repository(), 'tmp'), { recursive: true })
        writeFileSync(join(site.repository(), 'tmp/partial'), 'partial')
      }),
    )
    fixture.coordinator.clock.advance(25 * 3_600_000)
    const copy = join(site.roots['node-2'], 'var/lib/drover/volume-backups')
    await runUntil(() =>
      [site.repository(), copy].every((folder) => statSync(packs(folder)[0]).size < 10_000),
    )
    await site.awaitCopies()
    expect(volumes().maintenanceFailure).toBeUndefined()
    for (const folder of [site.repository(), join(copy, readdirSync(copy)[0])]) check(folder)
    expect(readdirSync(await restore('copy'))).toEqual(['new'])
  })

  it('an interrupted restore continues without reading again what it has written', async () => {
    const content = randomBytes(60_000_000)
    write('file', content)
    await turnOn()
    const reads: string[] = []
    let limit = 2
    fixture.coordinator.app.server.prependListener(
      'request',
      ({ url = '', headers, socket }: IncomingMessage) => {
        const [, first = '0', last = '0'] = /(\d+)-(\d+)/.exec(headers.range ?? '') ?? []
        if (!url.includes('data%2F') || Number(last) - Number(first) < 100_000) return
        reads.push(url)
        if (reads.length <= limit) return
        socket.destroy()
        // restic retries until it has written what it got, and is then ended.
        if (reads.length > limit + 4) site.stop.abort()
      },
    )
    expect(await restore('copy')).toBeUndefined()
    const received = reads.splice(0).slice(0, limit)
    limit = Infinity
    site.stop = new AbortController()
    await site.drover(`retry ${fixture.coordinator.context.state.runs.get('home').id}`)
    await runUntil(() => runStateOf(fixture.coordinator) === 'done')
    expect(readFileSync(globSync(`${storage()}/*_shop_copy/file`)[0]).equals(content)).toBe(true)
    expect([reads.length > 0, reads.filter((url) => received.includes(url))]).toEqual([true, []])
  })

  it('a lost repository is restored from as soon as it is fetched', async () => {
    write('file', 'text')
    await turnOn()
    const folder = site.repository()
    await site.restart(() => restartCoordinatorWith(fixture, () => rmSync(folder, { recursive: true })))
    await runUntil(async () => !(await site.list()).recovering)
    expect(readFileSync(join(await restore('copy'), 'file'), 'utf8')).toBe('text')
    check()
  })

  it('a restore that meets a damaged pack keeps nothing, and the pack comes back from a copy', async () => {
    const content = randomBytes(100_000)
    write('file', content)
    await turnOn()
    const [pack] = packs()
    const intact = readFileSync(pack)
    damage(pack)
    expect([await restore('copy'), readdirSync(storage())]).toEqual([undefined, ['data']])
    await runUntil(() => readFileSync(pack).equals(intact))
    await site.drover(`retry ${fixture.coordinator.context.state.runs.get('home').id}`)
    await runUntil(() => runStateOf(fixture.coordinator) === 'done')
    expect(readFileSync(globSync(`${storage()}/*_shop_copy/file`)[0])).toEqual(content)
  })

  it('if all copies of a pack are damaged, the drill fails, and later backups store the data again', async () => {
    const content = randomBytes(100_000)
    write('file', content)
    await turnOn()
    const folders = [
      site.repository(),
      ...['node-1', 'node-2'].map((name) => `${site.roots[name]}/var/lib/drover/volume-backups`),
    ]
    for (const folder of folders) packs(folder).slice(0, 1).forEach(damage)
    expect(await drill()).toMatchObject({ outcome: 'failed' })
    await runUntil(() => volumes().damaged.size === 0 && !volumes().isPruning)
    expect(await backUp()).toMatchObject({ state: 'saved' })
    check()
    expect(readFileSync(join(await restore('copy'), 'file'))).toEqual(content)
  })

  it('a drill finds a missing pack outside its sample, and its backup is unlisted until a copy returns it', async () => {
    write('old', randomBytes(100_000))
    await turnOn()
    const [pack] = packs()
    const intact = readFileSync(pack)
    write('old', randomBytes(90_000))
    const { backups } = await backUp()
    await site.awaitCopies()
    await runUntil(() => volumes().work === null)
    const copies = Object.values(site.roots).flatMap((root) => globSync(`${root}/**/${basename(pack)}`))
    for (const path of [pack, ...copies]) rmSync(path)
    expect(await drill()).toMatchObject({
      outcome: 'failed',
      reason: expect.stringContaining('lack files') as string,
    })
    await runUntil(() => volumes().incomplete.size > 0)
    expect((await volume()).backups).toEqual(backups.slice(0, 1))
    await site.awaitCopies()
    writeFileSync(copies[0], intact)
    fixture.coordinator.clock.advance(3_600_000)
    await runUntil(async () => (await volume()).backups.length === 2 && volumes().work === null)
    check()
  })

  it('junk that an earlier release has accepted is quarantined, and leaves the copies', async () => {
    write('file', 'text')
    await turnOn()
    const junk = randomBytes(100)
    const name = hash('sha256', junk)
    const found = () =>
      globSync([site.repository(), site.roots['node-2']].map((root) => `${root}/**/*${name}`))
    const [copy] = globSync(`${site.roots['node-2']}/var/lib/drover/volume-backups/*`)
    await site.restart(() =>
      restartCoordinatorWith(fixture, () => {
        for (const type of ['index', 'snapshots', 'keys'])
          for (const folder of [site.repository(), copy]) writeFileSync(join(folder, type, name), junk)
      }),
    )
    await runUntil(() => found().every((path) => path.includes('/quarantine/')))
    expect(found()).toHaveLength(3)
    for (const folder of [site.repository(), copy]) check(folder)
    expect(readFileSync(join(await restore('copy'), 'file'), 'utf8')).toBe('text')
  })

  it("a backup stops when the coordinator's disk fills up, and the earlier one still restores", async () => {
    write('file', 'earlier')
    await turnOn()
    write('file', randomBytes(1_000_000))
    site.before = ({ kind }) =>
      kind === 'volume.backup' && Object.assign(fixture.coordinator.context, { freeBytes: async () => 0 })
    expect(await backUp()).toMatchObject({
      state: 'failed',
      reason: expect.stringContaining('must stay free') as string,
    })
    expect(readFileSync(join(await restore('copy'), 'file'), 'utf8')).toBe('earlier')
  })
})
