import { expect, it } from 'vitest'
import {
  EMPTY_MANIFEST,
  manifestNameOf,
  manifestPath,
  parseManifestHeader,
  renderManifest,
} from './manifest.ts'

const WATCH = { charts: ['kube-system/metallb'], pods: ['metallb-system/'] }

it("a manifest's first line lists the charts and pods to check, and is rejected after any edit", () => {
  const text = renderManifest(WATCH, 'kind: Namespace\n')
  expect(parseManifestHeader(text)).toEqual(WATCH)
  expect(text).toMatch(/^# [^\n]*\n# [^\n]*\nkind: Namespace\n$/)
  const changed = [
    text.replace('Namespace', 'Pod'),
    text.replace('metallb-system', 'x'),
    'kind: Pod\n',
    '# drover {\n',
  ]
  expect(changed.map(parseManifestHeader)).toEqual([null, null, null, null])
})

it('EMPTY_MANIFEST contains only comments', () => {
  expect(EMPTY_MANIFEST.split('\n').every((line) => line === '' || line.startsWith('#'))).toBe(true)
  expect(parseManifestHeader(EMPTY_MANIFEST)).toEqual({ charts: [], pods: [] })
})

it("only files named drover-NAME.yaml are recognised as Drover's manifests", () => {
  expect(manifestPath('apps')).toBe('/var/lib/rancher/k3s/server/manifests/drover-apps.yaml')
  expect(
    ['drover-apps.yaml', 'apps.yaml', 'drover-apps.yaml.skip', 'drover-a.b.yaml'].map(manifestNameOf),
  ).toEqual(['apps', null, null, null])
})
