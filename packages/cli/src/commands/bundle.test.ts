import { createHash } from 'node:crypto'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import type { AddressInfo, Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createFakeIo, type FakeIo } from '@drover/test/kit/cli/fake-io.ts'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { parse } from 'yaml'
import { runCli } from '../program.ts'

const VERSION = 'v1.36.2+k3s1'
const SPEC = `cluster: home # at home
k3s:
  version: ${VERSION}
servers: { names: [one] }
volumeBackups: false
`
const IMAGES = 'k3s-airgap-images-amd64.tar.zst'
const FILES: Readonly<Record<string, Buffer>> = {
  k3s: Buffer.from(`#!/bin/sh\n${'k'.repeat(400_000)}`),
  [IMAGES]: Buffer.concat([Buffer.from([0x28, 0xb5, 0x2f, 0xfd]), Buffer.alloc(400_000, 7)]),
}
const sumOf = (bytes: Buffer): string => createHash('sha256').update(bytes).digest('hex')
const sums = Object.entries(FILES).map(([name, bytes]) => `${sumOf(bytes)}  ${name}\n`)

type Fixture = {
  folder: string
  server: Server
  base: string
  ranges: string[]
  cutAt: number
  files: typeof FILES
}
const fixture = {} as Fixture

/**
 * Serves a file from the requested offset. With `cutAt`, drops one connection when part of the file is on
 * disk.
 */
const serveFile = async (request: IncomingMessage, response: ServerResponse, name: string): Promise<void> => {
  const { range = '' } = request.headers
  const bytes = fixture.files[name] ?? Buffer.alloc(0)
  const from = Number(/^bytes=(\d+)-$/.exec(range)?.[1] ?? 0)
  fixture.ranges.push(`${name} ${range}`)
  response.writeHead(from === 0 ? 200 : 206, { 'content-length': bytes.length - from })
  if (fixture.cutAt > bytes.length) return void response.end(bytes.subarray(from))
  response.write(bytes.subarray(from, fixture.cutAt))
  await vi.waitUntil(() => (statSync(at('usb', `${name}.part`), { throwIfNoEntry: false })?.size ?? 0) > 0)
  fixture.cutAt = Infinity
  request.socket.destroy()
}

const serve = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
  const name = /^\/v1\.36\.2%2Bk3s1\/(.*)$/.exec(request.url ?? '')?.[1] ?? ''
  if (name === 'sha256sum-amd64.txt') return void response.end(sums.join(''))
  if (fixture.files[name] === undefined) return void response.writeHead(404).end()
  return serveFile(request, response, name)
}

beforeEach(async () => {
  // Hide helm and skopeo. The lab tests cover bundling with them.
  vi.stubEnv('PATH', '/nonexistent')
  Object.assign(fixture, {
    folder: mkdtempSync(join(tmpdir(), 'drover-bundle-')),
    ranges: [],
    cutAt: Infinity,
    files: FILES,
  })
  writeFileSync(join(fixture.folder, 'small.yaml'), SPEC)
  fixture.server = createServer((request, response) => void serve(request, response))
  await new Promise<void>((resolve) => void fixture.server.listen(0, '127.0.0.1', resolve))
  fixture.base = `http://127.0.0.1:${String((fixture.server.address() as AddressInfo).port)}`
})
afterEach(async () => {
  vi.unstubAllEnvs()
  fixture.server.closeAllConnections()
  await new Promise((resolve) => void fixture.server.close(resolve))
  rmSync(fixture.folder, { recursive: true })
})

const at = (...path: readonly string[]): string => join(fixture.folder, ...path)
const bundle = async (io = createFakeIo()): Promise<{ readonly code: number; readonly io: FakeIo }> => {
  const args = ['bundle', '-f', at('small.yaml'), '--to', at('usb'), '--from', fixture.base]
  return { code: await runCli(args, io), io }
}

it('`drover bundle` packs k3s, its images and the spec, and importing it uploads only uncached files', async () => {
  const { code, io } = await bundle()
  expect([code, io.said.out]).toEqual([0, expect.stringContaining(`drover artifacts import ${at('usb')}\n`)])
  expect(readdirSync(at('usb')).toSorted()).toEqual(['bundle.json', 'k3s', IMAGES, 'home.yaml'].toSorted())
  const text = readFileSync(at('usb', 'home.yaml'), 'utf8')
  expect(text).toContain('cluster: home # at home\n')
  const images = FILES[IMAGES] ?? Buffer.alloc(0)
  expect(parse(text)).toMatchObject({
    k3s: { version: VERSION, origin: 'cache', images: { amd64: [{ name: IMAGES, sha256: sumOf(images) }] } },
  })
  const options = { version: VERSION, arch: 'amd64', addedAt: 1 }
  const [k3s, archive] = Object.entries(FILES).map(([name, bytes], index) => ({
    ...options,
    name,
    kind: index === 0 ? 'k3s' : 'images',
    sha256: sumOf(bytes),
    size: bytes.length,
  }))
  const line = `PUT /api/v1/artifacts/${archive?.sha256 ?? ''}?name=${IMAGES}&kind=images&version=v1.36.2%2Bk3s1&arch=amd64`
  const there = createFakeIo({ answers: { 'GET /api/v1/artifacts': [k3s], [line]: archive } })
  expect(await runCli(['artifacts', 'import', at('usb')], there)).toBe(0)
  expect(there.sent).toEqual(['GET /api/v1/artifacts', line])
  expect(there.said.out).toContain(`drover plan -f ${at('usb', 'home.yaml')}`)
})

it("`drover bundle` packs restic if the spec doesn't turn volume backups off", async () => {
  // The proxy refuses the download, so that it never leaves this machine.
  const refused: unknown[] = []
  fixture.server.on('connect', ({ url }: IncomingMessage, socket: Socket) => {
    refused.push(url)
    socket.end('HTTP/1.1 403 Forbidden\r\n\r\n')
  })
  vi.stubEnv('https_proxy', fixture.base)
  vi.stubEnv('no_proxy', '127.0.0.1')
  writeFileSync(at('small.yaml'), SPEC.replace('volumeBackups: false\n', ''))
  expect((await bundle()).io.said.err).toContain('restic_0.18.1_linux_amd64.bz2')
  expect(refused).toContain('github.com:443')
})

it('`drover bundle` resumes an interrupted download and fetches nothing twice', async () => {
  fixture.cutAt = 100_000
  const { code, io } = await bundle()
  expect([code, io.said.err]).toEqual([0, expect.stringContaining('was cut off; trying again')])
  expect(fixture.ranges).toEqual(['k3s ', expect.stringMatching(/^k3s bytes=[1-9]\d*-$/), `${IMAGES} `])
  expect((await bundle()).io.said.err).toContain('k3s is already downloaded')
  expect(fixture.ranges).toHaveLength(3)
})

it('`drover bundle` keeps the part that it has after a failure, and the next command resumes it', async () => {
  const start = FILES['k3s']?.subarray(0, 1000) ?? ''
  mkdirSync(at('usb'))
  writeFileSync(at('usb', 'k3s.part'), start)
  fixture.files = {}
  const failed = await bundle()
  expect([failed.code, failed.io.said.err]).toEqual([1, expect.stringContaining('it resumes the download')])
  fixture.files = FILES
  expect((await bundle()).code).toBe(0)
  expect(fixture.ranges).toEqual(['k3s bytes=1000-', `${IMAGES} `])
})

it("`drover bundle` discards a file whose checksum doesn't match the release's", async () => {
  fixture.files = { ...FILES, k3s: Buffer.from('#!/bin/sh\nsomething else') }
  const { code, io } = await bundle()
  expect([code, io.said.err]).toEqual([1, expect.stringContaining('and its release says')])
  expect(readdirSync(at('usb'))).toEqual([])
})

it('`drover bundle` inlines the manifest files that the spec refers to', async () => {
  const manifest = 'apiVersion: v1\nkind: Namespace\nmetadata: { name: apps }\n'
  writeFileSync(at('apps.yaml'), manifest)
  writeFileSync(at('small.yaml'), `${SPEC}addons:\n  - { name: apps, manifest: apps.yaml }\n`)
  expect((await bundle()).code).toBe(0)
  const spec: unknown = parse(readFileSync(at('usb', 'home.yaml'), 'utf8'))
  expect(spec).toMatchObject({ addons: [{ name: 'apps', manifest }] })
})

it('`drover bundle` lists what it skipped for lack of helm or skopeo, and needs an exact k3s version', async () => {
  writeFileSync(at('small.yaml'), `${SPEC}addons: [metallb]\nvip: 10.0.0.50\n`)
  const { io } = await bundle()
  expect(io.said.err).toContain('not included: add-on metallb: install helm')
  expect(io.said.err).toContain('not included: vip, its images: install skopeo')
  writeFileSync(at('small.yaml'), SPEC.replace(VERSION, 'stable'))
  const unclear = await bundle()
  expect([unclear.code, unclear.io.said.err]).toEqual([2, expect.stringContaining('drover get versions')])
})

it("`drover artifacts import` rejects a folder that isn't a bundle, and a file changed after bundling", async () => {
  const io = createFakeIo({ answers: { 'GET /api/v1/artifacts': [] } })
  expect(await runCli(['artifacts', 'import', fixture.folder], io)).toBe(2)
  expect(io.said.err).toContain('it has no bundle.json')
  await bundle()
  writeFileSync(at('usb', 'k3s'), '#!/bin/sh\nchanged')
  expect(await runCli(['artifacts', 'import', at('usb')], io)).toBe(1)
  expect(io.said.err).toContain('was changed since it was packed')
})

it('`drover bundle --to` prints its result with -o json, and refuses a folder as the format', async () => {
  const args = ['bundle', '-f', at('small.yaml'), '--to', at('usb'), '--from', fixture.base, '-o']
  const io = createFakeIo()
  expect(await runCli([...args, 'json'], io)).toBe(0)
  expect(JSON.parse(io.said.out)).toMatchObject({ folder: at('usb'), spec: 'home.yaml', version: VERSION })
  expect(await runCli([...args, at('other')], createFakeIo())).toBe(2)
})
