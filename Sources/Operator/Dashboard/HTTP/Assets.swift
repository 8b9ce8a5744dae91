import NIOHTTP1

/// The files of the folder `Page`, which the build embeds.
enum Assets {
  private static let shared: [String: [UInt8]] = [
    "/style.css": PackageResources.style_css, "/icon.svg": PackageResources.icon_svg,
    "/dom.js": PackageResources.dom_js, "/format.js": PackageResources.format_js,
  ]
  static let ofOperator: [String: [UInt8]] = shared.merging([
    "/": PackageResources.index_html, "/app.js": PackageResources.app_js, "/charts.js": PackageResources.charts_js,
    "/hosts.js": PackageResources.hosts_js, "/panels.js": PackageResources.panels_js,
    "/stream.js": PackageResources.stream_js, "/clients.js": PackageResources.clients_js,
    "/crashes.js": PackageResources.crashes_js,
  ]) { $1 }
  static let ofPublic: [String: [UInt8]] = shared.merging([
    "/": PackageResources.public_html, "/public.js": PackageResources.public_js,
  ]) { $1 }

  static func response(for path: String, among assets: [String: [UInt8]]) -> Response? {
    let types = [".css": "text/css", ".js": "text/javascript", ".svg": "image/svg+xml"]
    let type = types.first { path.hasSuffix($0.key) }?.value ?? "text/html"
    return assets[path].map { Response(type: type + "; charset=utf-8", body: .bytes($0)) }
  }
}
