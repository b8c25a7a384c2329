import { expect, it } from 'vitest'
import { normalizeImageName, findImages } from './find-images.ts'

const DIGEST = `@sha256:${'a'.repeat(64)}`

it.each([
  ['nginx', 'docker.io/library/nginx:latest'],
  ['docker.io/traefik:v3.7.11', 'docker.io/library/traefik:v3.7.11'],
  ['longhornio/engine:v1', 'docker.io/longhornio/engine:v1'],
  ['registry:5000/web', 'registry:5000/web:latest'],
  [`a.example/web:1${DIGEST}`, `a.example/web${DIGEST}`],
])('normalizeImageName turns %s into %s', (image, full) => {
  expect(normalizeImageName(image)).toBe(full)
})

it('findImages finds pod images, and in a chart also images named in flags and environment variables', () => {
  const objects = `kind: Pod
spec:
  initContainers: [{ image: "a.example/init:1" }]
  containers:
    - image: a.example/operator:1
      args: ["--solver=a.example/solver:v1", --engine, "b/engine:v1", "--url=http://web/a:1", "--listen=0.0.0.0:80"]
      env: [{ name: CSI, value: "b/csi:v2" }, { name: PATH, value: "/usr/bin:1" }]
---
kind: ConfigMap
data: { image: logo.png }
`
  const own = ['a.example/init:1', 'a.example/operator:1']
  expect(findImages(objects, 'manifest')).toEqual(own)
  expect(findImages(objects, 'chart')).toEqual([
    ...own,
    'a.example/solver:v1',
    'docker.io/b/csi:v2',
    'docker.io/b/engine:v1',
  ])
})
