import { expect, it } from 'vitest'
import { parse } from 'yaml'
import { withK3sFiles } from './plan-cluster.ts'

const TAG = 'v1.36.2+k3s1'
const FILE = { arch: 'amd64', path: '', version: TAG, sha256: 'a'.repeat(64) } as const
const FILES = [
  { ...FILE, kind: 'k3s', name: 'k3s' },
  { ...FILE, kind: 'images', name: 'images.tar' },
] as const
const specWith = (k3s: string): string => `# mine\ncluster: home\nk3s:\n  ${k3s}\nservers:\n  names: [one]\n`

it.each([
  ['version: stable', false],
  [`version: ${TAG}`, true],
])('a spec with %s takes k3s from the given files (approved: %s)', (k3s, isApproved) => {
  const text = withK3sFiles(specWith(k3s), FILES, isApproved)
  const images = { amd64: [{ name: 'images.tar', sha256: FILE.sha256 }] }
  expect(parse(text)).toMatchObject({ k3s: { version: TAG, origin: 'cache', images } })
  expect(text).toContain('# mine\n')
  expect(withK3sFiles(text, FILES, isApproved)).toBe(text)
})

it.each([
  ['version: stable', true],
  ['version: v1.35.1+k3s1', false],
  [`version: ${TAG}\n  origin: file`, false],
])('a spec with %s is left as it is (approved: %s)', (k3s, isApproved) =>
  expect(withK3sFiles(specWith(k3s), FILES, isApproved)).toBe(specWith(k3s)),
)
