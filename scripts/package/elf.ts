const PT_DYNAMIC = 2
const DT_STRTAB = 5n
const DT_DEBUG = 21n
const DT_RUNPATH = 29n

/** A weak symbol that GCC's start-up code refers to, and that nothing on a host defines. */
const SPARE_SYMBOL = '_ITM_deregisterTMCloneTable'

/**
 * Returns the machine number of an ELF header (62 is x86-64, 183 is AArch64), or undefined unless the bytes
 * are a 64-bit little-endian ELF file.
 */
export const elfMachine = (bytes: Uint8Array): number | undefined => {
  const head = Buffer.from(bytes.subarray(0, 20))
  if (head.length < 20 || head.readUInt32BE(0) !== 0x7f454c46 || head[4] !== 2 || head[5] !== 1)
    return undefined
  return head.readUInt16LE(18)
}

const readSegments = (elf: Buffer) =>
  Array.from({ length: elf.readUInt16LE(56) }, (_, index) => {
    const header = Number(elf.readBigUInt64LE(32)) + index * elf.readUInt16LE(54)
    const field = (at: number): number => Number(elf.readBigUInt64LE(header + at))
    return { type: elf.readUInt32LE(header), offset: field(8), address: field(16), size: field(32) }
  })

/** Returns where a tag's entry of the dynamic section is. An entry has a tag and a value, of 8 bytes each. */
const findDynamicEntry = (elf: Buffer, tag: bigint): number => {
  const { offset = 0, size = 0 } = readSegments(elf).find(({ type }) => type === PT_DYNAMIC) ?? {}
  for (let at = offset; at < offset + size; at += 16) if (elf.readBigUInt64LE(at) === tag) return at
  throw new Error(`the program has no dynamic entry ${String(tag)}`)
}

/**
 * Makes a program look for its libraries in `runPath` first. Nothing in the file moves, so it needs no tool
 * that a Mac lacks: the path replaces a spare symbol's name, and its entry replaces the one for debuggers.
 */
export const setRunPath = (elf: Buffer, runPath: string): void => {
  const table = Number(elf.readBigUInt64LE(findDynamicEntry(elf, DT_STRTAB) + 8))
  const segment = readSegments(elf).find(({ address, size }) => table >= address && table < address + size)
  const strings =
    segment === undefined ? Buffer.alloc(0) : elf.subarray(table - segment.address + segment.offset)
  const name = strings.indexOf(`\0${SPARE_SYMBOL}\0`) + 1
  if (name === 0 || runPath.length > SPARE_SYMBOL.length)
    throw new Error(`the program has no room for the library path ${runPath}`)
  strings.write(`${runPath}\0`, name)
  const entry = findDynamicEntry(elf, DT_DEBUG)
  elf.writeBigUInt64LE(DT_RUNPATH, entry)
  elf.writeBigUInt64LE(BigInt(name), entry + 8)
}
