import { expect, it } from 'vitest'
import type { CollectorContext } from '../collector.ts'
import { readForeignIngressClass } from './cluster.ts'

it.each([
  [200, undefined, true],
  [200, { 'meta.helm.sh/release-name': 'mine' }, true],
  [200, { 'meta.helm.sh/release-name': 'traefik' }, null],
  [200, { 'meta.helm.sh/release-name': 'drover-traefik' }, null],
  [404, undefined, null],
])(
  "an IngressClass with status %i and annotations %j is in the add-on's way: %s",
  async (status, annotations, expected) => {
    const get = async () => ({ status, body: JSON.stringify({ metadata: { annotations } }) })
    expect(await readForeignIngressClass({ host: { kube: { get } } } as unknown as CollectorContext)).toBe(
      expected,
    )
  },
)
