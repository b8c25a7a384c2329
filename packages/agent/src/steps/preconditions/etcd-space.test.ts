import { writeFileSync } from 'node:fs'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { fakeHostAt } from '@drover/test/contracts/step/step-case.ts'
import { expect, it } from 'vitest'
import { checkEtcdSpaceForRestart } from './etcd.ts'

const fresh = createPreparedHostFactory()
const OWN = '11757004636526054976'
const OTHER = '8245645759233721186'
const MB = 1_048_576

type EtcdCase = { readonly full: readonly string[]; readonly usedMb?: number; readonly dropIn?: string }

/** Whether a restart is refused for a server whose etcd file is 2,048 MB. */
const isRefused = async ({ full, usedMb = 2040, dropIn }: EtcdCase): Promise<boolean> => {
  const root = await fresh('etcd.promote')
  if (dropIn !== undefined) writeFileSync(`${root}/etc/rancher/k3s/config.yaml.d/50-drover.yaml`, dropIn)
  const body = JSON.stringify({
    header: { member_id: OWN },
    leader: OWN,
    dbSize: String(2048 * MB),
    dbSizeInUse: String(usedMb * MB),
    errors: full.map((id) => `memberID:${id} alarm:NOSPACE `),
  })
  const host = fakeHostAt(root, ({ url }) => (url.endsWith('/status') ? { status: 200, body } : undefined))
  return (await checkEtcdSpaceForRestart(host)) !== null
}

const LARGER = `etcd-arg:\n  - "quota-backend-bytes=${String(4096 * MB)}"\n`

it.each<readonly [string, EtcdCase, boolean]>([
  ['has room', { full: [] }, false],
  ['is full of data', { full: [OWN] }, true],
  ['has much free inside', { full: [OWN], usedMb: 1900 }, false],
  ['gets a larger limit', { full: [OWN], dropIn: LARGER }, false],
  ['has much free inside, but another member is full too', { full: [OWN, OTHER], usedMb: 1900 }, true],
  ['gets a larger limit, but only another member is full', { full: [OTHER], dropIn: LARGER }, true],
])(
  "a restart is refused only if etcd would still be full afterwards: this server's etcd %s",
  async (_what, etcdCase, expected) => expect(await isRefused(etcdCase)).toBe(expected),
)

it('allows restarting a server whose etcd does not respond', async () => {
  expect(await checkEtcdSpaceForRestart(fakeHostAt(await fresh('etcd.promote'), () => null))).toBeNull()
})
