import type { AddressInfo } from 'node:net'
import { connect, createServer, type TLSSocket } from 'node:tls'
import { expect, it } from 'vitest'
import {
  newAuthority,
  readAuthority,
  signLeaf,
} from '../../../../../test/kit/k3s-double/src/pki/certificates.ts'
import { newKey } from '../../../../../test/kit/k3s-double/src/pki/keys.ts'
import { type CaBundle, createCrossSignedCa } from './cross-signed-ca.ts'

const PEM = /(?<=-----END CERTIFICATE-----\n)/

const firstCa = async (): Promise<CaBundle> => {
  const { certificate, key } = await newAuthority('k3s-server-ca')
  return { certificates: certificate, keys: key.pem }
}

const next = async (ca: CaBundle): Promise<CaBundle> => {
  const made = await createCrossSignedCa(ca, 'k3s-server', Date.now())
  if (made === null) throw new Error('no root')
  return made
}

/** Whether a client that trusts one bundle accepts a server certificate signed by the other CA. */
const isTrusted = async (trusted: CaBundle, { certificates, keys }: CaBundle): Promise<boolean> => {
  const [own = ''] = certificates.split(PEM)
  const key = await newKey()
  const leaf = await signLeaf(
    await readAuthority(own, keys),
    { commonName: 'k3s', use: 'server', names: ['127.0.0.1'] },
    key,
  )
  const chain = leaf + certificates.split(PEM).slice(1).join('')
  const server = createServer({ key: key.pem, cert: chain }, (socket) => socket.end())
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve))
  const { port } = server.address() as AddressInfo
  const ca = trusted.certificates.split(PEM)
  try {
    return await new Promise((resolve) => {
      const socket: TLSSocket = connect({ host: '127.0.0.1', port, ca }, () => resolve(true))
      socket.on('error', () => resolve(false))
    })
  } finally {
    server.close()
  }
}

it("after each of two CA rotations, clients of the old and the new CA trust each other's servers", async () => {
  const first = await firstCa()
  const second = await next(first)
  const third = await next(second)
  expect(await isTrusted(first, second)).toBe(true)
  expect(await isTrusted(second, first)).toBe(true)
  expect(await isTrusted(second, third)).toBe(true)
  expect(await isTrusted(third, second)).toBe(true)
  expect(await isTrusted(third, first)).toBe(false)
})

it("createCrossSignedCa returns null when the old CA's root key isn't available", async () => {
  const ca = await next(await firstCa())
  const other = await firstCa()
  const [own = ''] = ca.keys.split(/(?<=-----END EC PRIVATE KEY-----\n)/)
  expect(
    await createCrossSignedCa({ certificates: ca.certificates, keys: own }, 'k3s-server', Date.now()),
  ).toBeNull()
  expect(
    await createCrossSignedCa({ certificates: ca.certificates, keys: other.keys }, 'k3s-server', Date.now()),
  ).toBeNull()
})
