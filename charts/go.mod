module etcd-usher/charts

go 1.26.0
