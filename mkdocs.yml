# The documentation site: `make site`. The hooks select the pages, and derive the navigation from docs/README.md.
site_name: etcd-usher
site_url: !ENV [SITE_URL, ""]
site_dir: build/site
strict: true
# Every page keeps its path in the repository, with .html for .md. The alerts' runbook links depend on that.
use_directory_urls: false
hooks:
  - packaging/site/navigation.py
  - packaging/site/pages.py
# There is no repo_url, because the theme would then query GitHub's API from every page.
extra:
  source_url: !ENV [SITE_SOURCE_URL, "https://github.com/etcd-usher/etcd-usher/blob/main"]
theme:
  name: material
  font: false # web fonts would come from another host
  features: [navigation.sections, navigation.top]
extra_css:
  - packaging/site/site.css
