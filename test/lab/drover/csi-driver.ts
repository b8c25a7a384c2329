// A stand-in for a CSI driver and its provisioner, which runs on a lab host. Each volume is a bind mount of a folder.
import { execFileSync } from 'node:child_process'
import { mkdirSync, rmdirSync } from 'node:fs'
import { createServer } from 'node:http2'
import { hostname } from 'node:os'
import { posix } from 'node:path'
import type { Claim } from '../../kit/kubernetes/objects.ts'

const DRIVER = 'csi.example.test'
const SOCKET = '/var/lib/kubelet/plugins_registry/lab.sock'
const VOLUMES = '/var/lib/rancher/csi'

/** Encodes a protobuf message whose fields are short strings, numbered from 1. */
const encode = (...fields: string[]): Buffer =>
  Buffer.concat(fields.map((text, at) => Buffer.from([8 * (at + 1) + 2, text.length, ...Buffer.from(text)])))

/** Returns a message's strings by their field numbers. */
const decode = (message: Buffer): Record<number, string> => {
  const fields = {}
  let at = 0
  const readNumber = (): number => {
    const byte = message[at++]
    return byte < 128 ? byte : byte - 128 + 128 * readNumber()
  }
  while (at < message.length) {
    const tag = readNumber()
    const length = readNumber()
    if (tag % 8 === 2) fields[tag >> 3] = message.toString('utf8', at, (at += length))
  }
  return fields
}

const CALLS: Record<string, (request: Record<number, string>) => string[]> = {
  GetInfo: () => ['CSIPlugin', DRIVER, SOCKET, '1.0.0'],
  NodeGetInfo: () => [hostname()],
  NodePublishVolume: ({ 1: volume, 4: target }) => {
    for (const folder of [`${VOLUMES}/${volume}/lost+found`, target]) mkdirSync(folder, { recursive: true })
    execFileSync('sh', [
      '-c',
      'mountpoint -q "$2" || mount --bind "$1" "$2"',
      'sh',
      `${VOLUMES}/${volume}`,
      target,
    ])
    return []
  },
  NodeUnpublishVolume: ({ 2: target }) => {
    execFileSync('sh', ['-c', '! mountpoint -q "$1" || umount "$1"', 'sh', target])
    rmdirSync(target)
    return []
  },
}

createServer((request, response) => {
  void request.toArray().then((chunks) => {
    response.setHeader('content-type', 'application/grpc')
    try {
      const call = CALLS[posix.basename(request.url)] ?? (() => [])
      const message = encode(...call(decode(Buffer.concat(chunks).subarray(5))))
      response.addTrailers({ 'grpc-status': '0' })
      response.end(Buffer.from([0, 0, 0, 0, message.length, ...message]))
    } catch (error) {
      response.addTrailers({ 'grpc-status': '13', 'grpc-message': encodeURIComponent(String(error)) })
      response.end()
    }
  })
}).listen(SOCKET)

const kubectl = (line: string, input?: object): string =>
  execFileSync('k3s', ['kubectl', ...line.split(' ')], { input: JSON.stringify(input), encoding: 'utf8' })

const create = (apiVersion: string, kind: string, name: string) => (rest: object) =>
  kubectl('apply -f -', { apiVersion, kind, metadata: { name }, ...rest })

create('storage.k8s.io/v1', 'CSIDriver', DRIVER)({ spec: { attachRequired: false } })
create(
  'storage.k8s.io/v1',
  'StorageClass',
  'csi',
)({ provisioner: DRIVER, volumeBindingMode: 'WaitForFirstConsumer' })

setInterval(() => {
  const { items } = JSON.parse(kubectl('get pvc -A -o json')) as { items: Claim[] }
  for (const { metadata, spec } of items) {
    const { namespace, name, uid, annotations = {} } = metadata
    const isDue =
      spec.storageClassName === 'csi' && !spec.volumeName && annotations['volume.kubernetes.io/selected-node']
    if (isDue)
      create(
        'v1',
        'PersistentVolume',
        `pvc-${uid}`,
      )({
        spec: {
          capacity: spec.resources.requests,
          accessModes: spec.accessModes,
          storageClassName: 'csi',
          csi: { driver: DRIVER, volumeHandle: uid },
          claimRef: { namespace, name, uid },
        },
      })
  }
}, 2000)
