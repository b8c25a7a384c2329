import { existsSync, lstatSync, mkdirSync, readdirSync, renameSync, rmSync, symlinkSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { InstallError } from './install-error.ts'

const isReplaceable = (folder: string): boolean =>
  !existsSync(folder) || existsSync(join(folder, 'drover.cjs')) || readdirSync(folder).length === 0

/**
 * Installs the release that `build` writes in `~/.local/share/drover`, and returns the link to its command.
 * An earlier installation stays until the build has succeeded.
 */
export const installForUser = async (
  home: string,
  build: (folder: string) => Promise<void>,
): Promise<string> => {
  const folder = join(home, '.local/share/drover')
  const command = join(home, '.local/bin/drover')
  const refuse = (path: string): InstallError =>
    new InstallError(
      `${path} exists, and Drover didn't install it. Move it away, then run: npm run install:cli`,
    )
  if (!isReplaceable(folder)) throw refuse(folder)
  if (lstatSync(command, { throwIfNoEntry: false })?.isSymbolicLink() === false) throw refuse(command)
  const staged = `${folder}.new`
  await build(staged)
  rmSync(folder, { recursive: true, force: true })
  renameSync(staged, folder)
  mkdirSync(dirname(command), { recursive: true })
  rmSync(command, { force: true })
  symlinkSync(join(folder, 'drover'), command)
  return command
}

/** The file that a shell reads in a new terminal. A Mac's terminal starts a login shell. */
const startupFileOf = (shell: string): string => {
  if (shell === 'zsh') return '~/.zshrc'
  if (shell !== 'bash') return "your shell's profile"
  return process.platform === 'darwin' ? '~/.bash_profile' : '~/.bashrc'
}

/** Says how to make `drover` run `command`, given the user's environment. */
export const pathAdvice = (command: string, { PATH = '', SHELL = '' }: NodeJS.ProcessEnv): string => {
  const found = PATH.split(':')
    .map((folder) => join(folder, 'drover'))
    .find((file) => existsSync(file))
  if (found === command) return 'It is on your PATH. Next: drover up HOST...'
  const problem = found === undefined ? "Its folder isn't on your PATH" : `Your PATH finds ${found} first`
  return `${problem}. Run this, and add it to ${startupFileOf(basename(SHELL))}:\n\n  export PATH=~/.local/bin:$PATH\n`
}
