import { expect, it } from 'vitest'
import { artifactNameOf } from './import-artifact.ts'

it.each([
  ['/tmp/K3s-Images.tar.zst', 'k3s-images.tar.zst'],
  ['k3s-v1.36.3+k3s1', 'k3s-v1.36.3-k3s1'],
  ['.images (1).tar', 'images-1-.tar'],
  ['文件', 'file'],
])('the file %s is imported as %s', (file, name) => {
  expect(artifactNameOf(file)).toBe(name)
})
