import { execFileSync } from 'node:child_process'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { beforeEach, expect, it } from 'vitest'
import { isUnchanged, type ShadowTree, updateShadow } from './shadow-tree.ts'

const tree = {} as { -readonly [Field in keyof ShadowTree]: ShadowTree[Field] }
const outside = () => `${dirname(tree.volume)}/host`
const at = (path: string) => join(tree.volume, path)

beforeEach(() => {
  const root = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'drover-shadow-')))
  Object.assign(tree, {
    volume: `${root}/volume`,
    copy: `${root}/copy`,
    skipped: new Set(),
    index: new Map(),
  })
  fs.mkdirSync(tree.volume)
  return () => fs.rmSync(root, { recursive: true })
})

/** Returns the bytes written. */
const update = (kind: 'first' | 'next' | 'paused' = 'next') =>
  [...updateShadow(tree, kind)].reduce((sum, bytes) => sum + bytes, 0)

/** Lists each entry with its type, mode, owner, number of links, target, time and content. */
const describeTree = (cwd: string) =>
  execFileSync(
    'sh',
    [
      '-c',
      "{ find . -printf '%p %y %m %U:%G %n %l %Ts\\n'; find . -type f -exec cksum {} +; } | LC_ALL=C sort",
    ],
    { cwd, encoding: 'latin1' },
  )

it.each([1, 2, 3, 4, 5])('the copy equals the volume after each round of changes, with seed %i', (seed) => {
  let state = seed
  const random = (limit: number) => (state = (state * 48_271) % 2_147_483_647) % limit
  const name = () => ['a', 'b', 'ä\n'][random(3)]
  const path = () => at(Array.from({ length: 1 + random(2) }, name).join('/'))
  const changes = [
    () => fs.writeFileSync(path(), Buffer.alloc(random(600_000), random(3))),
    () => fs.appendFileSync(path(), 'more'),
    () => fs.truncateSync(path(), random(9000)),
    () => fs.mkdirSync(path()),
    () => fs.renameSync(path(), path()),
    () => fs.rmSync(path(), { recursive: true }),
    () => fs.symlinkSync('/nonexistent/target', path()),
    () => {
      const file = path()
      if (fs.lstatSync(file).isFile()) fs.linkSync(file, path())
    },
    () => fs.chmodSync(path(), [0o700, 0o755, 0o4770][random(3)]),
    () => fs.lutimesSync(path(), 0, String(random(2000) - 1000)),
  ]
  for (let round = 0; round < 25; round += 1) {
    for (let count = 0; count < 15; count += 1)
      try {
        changes[random(changes.length)]()
      } catch {
        // Most changes need an entry of a certain type.
      }
    if (random(5) === 0) tree.index = new Map()
    update()
    expect(describeTree(tree.copy)).toBe(describeTree(tree.volume))
  }
})

it('writes only the pages that differ, and keeps holes', () => {
  const data = Buffer.alloc(1_000_000)
  fs.writeFileSync(at('db'), data.fill(1, 0, 40_960))
  expect([update(), update()]).toEqual([40_960, 0])
  fs.writeFileSync(at('db'), data.fill(2, 5000, 5001).fill(2, 999_999))
  expect(update('paused')).toBe(4096 + (1_000_000 % 4096))
  expect(fs.statSync(`${tree.copy}/db`).blocks * 512).toBeLessThan(100_000)
})

it('compares a recent file again although its times are unchanged', () => {
  fs.writeFileSync(at('db'), 'new')
  update()
  fs.writeFileSync(`${tree.copy}/db`, 'old')
  expect(update('paused')).toBe(3)
})

it('trusts a settled file, until a first pass finds its copy changed', () => {
  fs.writeFileSync(at('db'), 'new')
  update()
  tree.index.set('/db', { ...tree.index.get('/db'), isSettled: true })
  fs.truncateSync(`${tree.copy}/db`)
  expect([update('paused'), update('first')]).toEqual([0, 3])
})

it('follows no link that replaces a folder in the middle of a pass', () => {
  for (const folder of [at('folder'), outside()]) fs.mkdirSync(folder)
  fs.writeFileSync(at('folder/file'), 'own')
  fs.writeFileSync(`${outside()}/file`, 'secret')
  const pass = updateShadow(tree, 'next')
  while (!fs.existsSync(`${tree.copy}/folder`)) pass.next()
  fs.renameSync(at('folder'), at('moved'))
  fs.symlinkSync(outside(), at('folder'))
  expect([...pass]).toContain(3)
  expect(fs.readFileSync(`${tree.copy}/folder/file`, 'utf8')).toBe('own')
})

it('leaves a skipped folder empty, copies names that are not UTF-8, and notices a later change', () => {
  fs.mkdirSync(at('media'))
  fs.writeFileSync(at('media/film'), 'large')
  fs.writeFileSync(Buffer.from(at('caf\u00E9'), 'latin1'), 'text')
  tree.skipped = new Set(['/media'])
  expect([update(), fs.readdirSync(`${tree.copy}/media`), isUnchanged(tree)]).toEqual([4, [], true])
  fs.writeFileSync(at('journal'), '')
  expect(isUnchanged(tree)).toBe(false)
})
