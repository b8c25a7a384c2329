// An HTTP proxy and, in the same process, a container registry that is reachable only through it. It serves
// the image from a `docker save` archive and prints each CONNECT target.
// Usage: node proxied-registry.ts ARCHIVE KEY CERTIFICATE PORT
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { mkdtempSync, readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as z from 'zod'

const ManifestSchema = z.tuple([z.object({ Config: z.string(), Layers: z.array(z.string()) })])
const MANIFEST = 'application/vnd.docker.distribution.manifest.v2+json'

type Blob = { readonly type: string; readonly bytes: Buffer }
type Content = { readonly blobs: ReadonlyMap<string, Blob>; readonly manifest: Blob }

const digestOf = (bytes: Buffer): string => `sha256:${createHash('sha256').update(bytes).digest('hex')}`

const readArchive = (archive: string): Content => {
  const folder = mkdtempSync(join(tmpdir(), 'registry-'))
  execFileSync('tar', ['-xf', archive, '-C', folder])
  const fileIn = (name: string): Buffer => readFileSync(join(folder, name))
  const [{ Config, Layers }] = ManifestSchema.parse(JSON.parse(fileIn('manifest.json').toString()))
  const config = { type: 'application/vnd.docker.container.image.v1+json', bytes: fileIn(Config) }
  const layers = Layers.map((name) => ({
    type: 'application/vnd.docker.image.rootfs.diff.tar',
    bytes: fileIn(name),
  }))
  const named = ({ type, bytes }: Blob): object => ({
    mediaType: type,
    size: bytes.length,
    digest: digestOf(bytes),
  })
  const text = { schemaVersion: 2, mediaType: MANIFEST, config: named(config), layers: layers.map(named) }
  const manifest = { type: MANIFEST, bytes: Buffer.from(JSON.stringify(text)) }
  return { manifest, blobs: new Map([config, ...layers].map((blob) => [digestOf(blob.bytes), blob])) }
}

const blobFor = ({ manifest, blobs }: Content, url: string): Blob | undefined => {
  if (url === '/v2/') return { type: 'application/json', bytes: Buffer.from('{}') }
  return url.includes('/manifests/') ? manifest : blobs.get(url.split('/blobs/')[1] ?? '')
}

const [archive = '', key = '', cert = '', port = ''] = process.argv.slice(2)
const content = readArchive(archive)
const registry = createTlsServer(
  { key: readFileSync(key), cert: readFileSync(cert) },
  (request, response) => {
    const found = blobFor(content, (request.url ?? '').split('?')[0] ?? '')
    if (found === undefined) return void response.writeHead(404).end()
    const { type, bytes } = found
    response.writeHead(200, {
      'content-type': type,
      'content-length': bytes.length,
      'docker-content-digest': digestOf(bytes),
    })
    response.end(request.method === 'HEAD' ? undefined : bytes)
  },
)
const proxy = createServer((_, response) => void response.writeHead(403).end())
proxy.on('connect', ({ url = '' }, socket) => {
  process.stdout.write(`asked for ${url}\n`)
  socket.write('HTTP/1.1 200 OK\r\n\r\n')
  registry.emit('connection', socket)
})
proxy.listen(Number(port), '0.0.0.0', () => process.stdout.write('listening\n'))
