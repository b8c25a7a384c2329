import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { aptMirror } from './apt-mirror.ts'

describe('aptMirror', () => {
  let etcApt: string

  beforeEach(() => {
    etcApt = mkdtempSync(join(tmpdir(), 'apt-'))
    mkdirSync(join(etcApt, 'sources.list.d'))
    vi.stubEnv('DROVER_DEBIAN_MIRROR', undefined)
  })

  afterEach(() => {
    rmSync(etcApt, { recursive: true })
    vi.unstubAllEnvs()
  })

  it('aptMirror parses one-line apt sources with options, ignoring comments and other suites', () => {
    const lines = [
      '# deb http://comment.example/debian bookworm main',
      'deb http://other.example/debian trixie main',
      'deb-src http://source.example/debian bookworm main',
      'deb [arch=amd64 signed-by=/a.gpg] http://right.example/debian bookworm main contrib',
    ]
    writeFileSync(join(etcApt, 'sources.list'), lines.join('\n'))
    expect(aptMirror('bookworm', etcApt)).toBe('http://right.example/debian')
  })

  it('aptMirror parses deb822 stanzas with comments and multi-line lists, ignoring disabled ones', () => {
    const text = `Types: deb
Enabled: no
URIs: http://off.example/debian
Suites: bookworm

Types: deb
# a comment
URIs: http://right.example/debian
Suites:
 bookworm-updates
 bookworm
Components: main
`
    writeFileSync(join(etcApt, 'sources.list.d', 'a.sources'), text)
    writeFileSync(join(etcApt, 'sources.list.d', 'b.list.bak'), 'deb http://bak.example/debian bookworm main')
    expect(aptMirror('bookworm', etcApt)).toBe('http://right.example/debian')
  })

  it("aptMirror falls back to another Debian release's mirror when apt has none for the requested one", () => {
    writeFileSync(join(etcApt, 'sources.list'), 'deb http://right.example/debian bookworm main')
    expect(aptMirror('trixie', etcApt)).toBe('http://right.example/debian')
  })

  it('aptMirror throws when apt has no mirror, unless DROVER_DEBIAN_MIRROR is set', () => {
    expect(() => aptMirror('bookworm', etcApt)).toThrow('DROVER_DEBIAN_MIRROR')
    vi.stubEnv('DROVER_DEBIAN_MIRROR', 'http://set.example/debian')
    expect(aptMirror('bookworm', etcApt)).toBe('http://set.example/debian')
  })
})
