import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { installForUser, pathAdvice } from './install-for-user.ts'

const createHome = (): string => {
  const home = mkdtempSync(join(tmpdir(), 'drover home '))
  onTestFinished(() => rmSync(home, { recursive: true }))
  return home
}

const write = (path: string, text: string): void => {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, text)
}
const release = (version: string) => (folder: string) => {
  for (const name of ['drover', 'drover.cjs', version]) write(join(folder, name), version)
  return Promise.resolve()
}

test('a second installation replaces all files of the first, and a failed build replaces none', async () => {
  const home = createHome()
  await installForUser(home, release('1'))
  const command = await installForUser(home, release('2'))
  await expect(installForUser(home, () => Promise.reject(new Error('broken')))).rejects.toThrow('broken')
  expect(readFileSync(command, 'utf8')).toBe('2')
  expect(readdirSync(join(home, '.local/share/drover'))).toEqual(['2', 'drover', 'drover.cjs'])
})

test.each(['.local/bin/drover', '.local/share/drover/notes'])("the user's own %s is kept", async (path) => {
  const home = createHome()
  write(join(home, path), 'mine')
  await expect(installForUser(home, release('1'))).rejects.toThrow('Move it away')
  expect(readFileSync(join(home, path), 'utf8')).toBe('mine')
})

test('the advice has the export line unless the PATH finds the new command first', async () => {
  const home = createHome()
  const command = await installForUser(home, release('1'))
  write(join(home, 'old/drover'), '')
  expect(pathAdvice(command, { PATH: `${dirname(command)}:${home}/old` })).not.toContain('export')
  expect(pathAdvice(command, { PATH: `${home}/none` })).toMatch(/isn't on your PATH[^]*export PATH=/)
  expect(pathAdvice(command, { PATH: `${home}/old:${dirname(command)}` })).toMatch(
    /old\/drover first[^]*export PATH=/,
  )
})

test.each([
  ['/bin/zsh', '~/.zshrc'],
  ['/bin/bash', '~/.bashrc'],
  ['/bin/ksh', "your shell's profile"],
])('with the shell %s, the advice names %s', (SHELL, file) => {
  expect(pathAdvice('/none/drover', { PATH: '/none', SHELL })).toContain(`add it to ${file}:`)
})
