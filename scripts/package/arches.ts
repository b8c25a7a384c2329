/** Architectures by the names that Debian and k3s use. */
export type Arch = 'amd64' | 'arm64'

/** Each architecture's npm and Node name, GNU triplet, and ELF machine number. */
export const ARCHES: Readonly<
  Record<Arch, { readonly node: 'x64' | 'arm64'; readonly gnu: string; readonly elf: number }>
> = {
  amd64: { node: 'x64', gnu: 'x86_64-linux-gnu', elf: 62 },
  arm64: { node: 'arm64', gnu: 'aarch64-linux-gnu', elf: 183 },
}

/** The architecture of this machine. */
export const nativeArch = (): Arch => (process.arch === 'arm64' ? 'arm64' : 'amd64')
