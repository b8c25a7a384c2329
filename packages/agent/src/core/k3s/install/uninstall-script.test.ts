import { spawnSync } from 'node:child_process'
import {
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { WIPE_SHELL_FUNCTIONS } from './uninstall-script.ts'

const fixture = { root: '' }
beforeEach(() => {
  fixture.root = mkdtempSync(join(tmpdir(), 'drover-wipe-'))
})
afterEach(() => rmSync(fixture.root, { recursive: true }))

const put = (...paths: readonly string[]): void => {
  for (const path of paths) {
    mkdirSync(dirname(`${fixture.root}/${path}`), { recursive: true })
    writeFileSync(`${fixture.root}/${path}`, '')
  }
}
const link = (path: string, to: string): void => {
  mkdirSync(dirname(`${fixture.root}/${path}`), { recursive: true })
  symlinkSync(to.startsWith('/') ? to : `${fixture.root}/${to}`, `${fixture.root}/${path}`)
}
const filesIn = (folder: string): readonly string[] =>
  readdirSync(`${fixture.root}/${folder}`, { recursive: true, withFileTypes: true })
    .filter((entry) => !entry.isDirectory())
    .map((entry) => `${entry.parentPath}/${entry.name}`.slice(fixture.root.length + 1))
    .toSorted()

/** Runs the script's functions against a temporary data folder. */
const run = (call: string) =>
  spawnSync('sh', ['-uc', `DATA="$1/k3s"; ${WIPE_SHELL_FUNCTIONS}\n${call}`, 'sh', fixture.root], {
    encoding: 'utf8',
  })

const OWN = [
  'server/db/state.db',
  'server/token',
  'agent/client-ca.crt',
  'data/0a1b2c3d/bin/k3s',
  'server/tls/ca.key',
]

describe('wipe', () => {
  it('the uninstall script removes the entire k3s data folder when it is a plain folder', () => {
    put(...OWN.map((name) => `k3s/${name}`), 'k3s/anything')
    expect(run('wipe "$DATA"')).toMatchObject({ status: 0, stdout: '', stderr: '' })
    expect(existsSync(`${fixture.root}/k3s`)).toBe(false)
  })

  it("the uninstall script removes only k3s's files from a symlinked data folder", () => {
    const mine = ['disk/data/photos/1', 'disk/server/notes', 'disk/todo', 'disk/with space/x']
    put(...OWN.map((name) => `disk/${name}`), ...mine)
    link('k3s', 'disk')
    expect(run('wipe "$DATA"')).toMatchObject({ stdout: `kept: ${fixture.root}/k3s\n`, stderr: '' })
    expect(filesIn('disk')).toEqual(mine)
    expect(lstatSync(`${fixture.root}/k3s`).isSymbolicLink()).toBe(true)
  })

  it('the uninstall script follows a symlinked k3s folder, even a renamed one, but no other symlink', () => {
    put('ssd/etcd/member/wal', 'ssd/mine', 'old/state.db', 'home/server/db/state.db', 'k3s/server/token')
    link('k3s/server/db', 'ssd')
    link('k3s/server/db.before-2', 'old')
    link('k3s/storage/pvc-1/way-out', 'home')
    link('k3s/server/manifests', 'home')
    run('wipe "$DATA"')
    expect([filesIn('ssd'), filesIn('old'), filesIn('home')]).toEqual([
      ['ssd/mine'],
      [],
      ['home/server/db/state.db'],
    ])
    expect(readdirSync(`${fixture.root}/k3s`)).toEqual(['server'])
    expect(readdirSync(`${fixture.root}/k3s/server`)).toEqual(['db', 'manifests'])
  })
})

describe('refuse_misled', () => {
  it.each(['/', '/home', '/etc'])(
    'the uninstall script exits without changes when a k3s folder is a symlink to %s',
    (to) => {
      link('k3s', to)
      expect(run('refuse_misled; echo on')).toMatchObject({
        status: 1,
        stdout: '',
        stderr: `${fixture.root}/k3s is a link to ${to}, which is not a folder of k3s alone: nothing was changed\n`,
      })
    },
  )

  it('the uninstall script continues when the k3s data folder is a symlink to a non-system folder', () => {
    put('disk/x')
    link('k3s', 'disk')
    expect(run('refuse_misled; echo on')).toMatchObject({ status: 0, stdout: 'on\n', stderr: '' })
  })
})
