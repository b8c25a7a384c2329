import { encode } from 'uqr'

/** Returns a QR code as an SVG path with one unit per module, including the quiet zone. */
export const drawQrCode = (text: string): { readonly size: number; readonly path: string } => {
  const { size, data } = encode(text, { border: 4, ecc: 'M' })
  const squares = data.flatMap((row, y) =>
    row.map((isDark, x) => (isDark ? `M${String(x)} ${String(y)}h1v1h-1z` : '')),
  )
  return { size, path: squares.join('') }
}
