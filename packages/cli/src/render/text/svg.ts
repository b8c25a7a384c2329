import { sanitizeText } from '../../sanitize-text.ts'

/** A position in pixels from the image's top left corner. */
export type Point = readonly [x: number, y: number]
type Attributes = Readonly<Record<string, string | number>>

/**
 * Character width and line height in pixels. The font is monospace, so the width of a text follows from its
 * length.
 */
export const CHAR_WIDTH_PX = 7.3
export const LINE_HEIGHT_PX = 18

const escapeXml = (content: string): string =>
  sanitizeText(content).replaceAll(/[<>&"]/g, (sign) => `&#${String(sign.codePointAt(0))};`)

const tag = (name: string, attributes: Attributes, inner = ''): string => {
  const pairs = Object.entries(attributes).map(([key, value]) => ` ${key}="${escapeXml(String(value))}"`)
  return `<${name}${pairs.join('')}>${inner}</${name}>\n`
}

/** Draws text whose baseline starts at the given point. */
export const svgText = ([x, y]: Point, content: string, attributes: Attributes = {}): string =>
  tag('text', { x, y, ...attributes }, escapeXml(content))

/** Draws a rectangle with rounded corners. */
export const svgBox = ([x, y]: Point, [width, height]: Point, attributes: Attributes): string =>
  tag('rect', { x, y, width, height, rx: 6, ...attributes })

export const svgLine = (points: readonly Point[], stroke: string, width = 1.5): string =>
  tag('polyline', {
    points: points.join(' '),
    stroke,
    'stroke-width': width,
    'stroke-linecap': 'round',
    fill: 'none',
  })

/** Builds an SVG document with a white background. It uses no styles or scripts, because wikis strip them. */
export const svgDocument = (title: string, [width, height]: Point, parts: readonly string[]): string =>
  tag(
    'svg',
    {
      xmlns: 'http://www.w3.org/2000/svg',
      role: 'img',
      width,
      height,
      viewBox: [0, 0, width, height].join(' '),
      'font-family': 'monospace',
      'font-size': 12,
      fill: '#1f2328',
    },
    [tag('title', {}, escapeXml(title)), svgBox([0, 0], [width, height], { fill: '#fff' }), ...parts].join(
      '',
    ),
  )

/** Joins items with commas into lines of at most `width` pixels, never splitting an item. */
export const wrapItems = (items: readonly string[], width: number): readonly string[] => {
  const lines: string[] = []
  for (const item of items) {
    const last = lines.pop()
    if (last === undefined) lines.push(item)
    else if ((last.length + item.length + 3) * CHAR_WIDTH_PX <= width) lines.push(`${last}, ${item}`)
    else lines.push(`${last},`, item)
  }
  return lines
}
